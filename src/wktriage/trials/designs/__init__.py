"""Experimental designs that several searches share, such as the comparison of two commits."""

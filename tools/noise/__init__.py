"""Measures how often noise leads to a wrong comparison result, in simulations and real runs."""

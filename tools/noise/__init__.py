"""How often noise misleads a comparison, in simulations and in real runs."""

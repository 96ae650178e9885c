"""What a user declares about an application, on the command line or in a plan."""

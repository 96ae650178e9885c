"""The checks of an application's evidence, and the explanations of what they find."""

"""The messages and stubs that generate.py writes from the proto files."""

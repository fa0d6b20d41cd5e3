"""The test runner behind ./test. It uses only the standard library."""

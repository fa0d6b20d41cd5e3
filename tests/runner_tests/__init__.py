"""The tests of tests/runner. The gate runs them, and so does ./test --runner."""

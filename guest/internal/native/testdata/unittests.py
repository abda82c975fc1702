"""Lists the tests of a module of CPython's suite, or runs the named ones and reports them as "go test -v" does."""
import sys
import unittest

import test.support


def flatten(suite):
    for item in suite:
        yield from flatten(item) if isinstance(item, unittest.TestSuite) else [item]


test.support.verbose = 0
module, *names = sys.argv[1:]
cases = {case.id(): case for case in flatten(unittest.defaultTestLoader.loadTestsFromName("test." + module))}
if not names:
    print(*cases, sep="\n")
for name in names:
    result = unittest.TestResult()
    unittest.TestSuite([cases[name]]).run(result)
    for _, reason in result.errors + result.failures + result.skipped:
        print(reason)
    outcome = "FAIL" if not result.wasSuccessful() else "SKIP" if result.skipped else "PASS"
    print(f"\n--- {outcome}: {name}", flush=True)

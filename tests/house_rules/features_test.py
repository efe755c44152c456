#!/usr/bin/env python3
"""The rule for features finds a missing include, and a feature that the list lacks."""

import unittest

from includes import check_features
from source import Source

HEADER = '#include "txn/features.h"\n'


def violations(texts):
    texts = {"txn/features.h": 'inline constexpr Feature kOne{Level::k2, "one"};\n'
                               'inline constexpr Feature kTwo{Level::k3, "two"};\n', **texts}
    found = check_features({path: Source(path, text) for path, text in texts.items()})
    return [(one.path, one.sentence) for one in found]


class FeaturesTest(unittest.TestCase):
    def test_a_user_includes_the_header_of_its_feature(self):
        self.assertEqual([("bad.cc", "kOne is used, and txn/features.h is not included.")],
                         violations({"good.cc": HEADER + "auto a = runtime::feature::kOne;\n",
                                     "bad.cc": "auto a = runtime::feature::kOne;\n",
                                     "comment.cc": "// See feature::kOne.\n"}))

    def test_the_list_is_complete(self):
        self.assertEqual([("server/feature_list.cc", "the list lacks kTwo of txn/features.h.")],
                         violations({"server/feature_list.cc": HEADER + "A a{feature::kOne};\n"}))


if __name__ == "__main__":
    unittest.main()

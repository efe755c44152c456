add_node_test(releases releases_test.py)

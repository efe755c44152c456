# The unit tests of cluster/ are here too, because tests/cluster needs whole nodes.
add_isochron_test(
  shardmaster_test
  SOURCES
    by_hand_test.cc
    common_tables_test.cc
    cut_test.cc
    decide_test.cc
    directory_test.cc
    failure_detector_test.cc
    followed_picture.cc
    joins_test.cc
    known_loads_test.cc
    leads_test.cc
    load_splits_test.cc
    loaded_cluster.cc
    loops_test.cc
    master_test.cc
    pace_test.cc
    placements_test.cc
    rest_test.cc
    saturated_cluster.cc
    tenant_work.cc
    wants_test.cc
  LINK shardmaster runtime_simulated
  TIMEOUT 1800
  SLICES LeadersWalkTest=1-30 NamedPlacementWalkTest=1-1000)

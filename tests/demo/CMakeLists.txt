# What a newcomer meets first: the console, the stories, and the commands of the guided pages.
add_node_test(demo.console_actions actions_test.py)
add_node_test(demo.plays stories_test.py PlaysTest)
if(ISOCHRON_SANITIZE)
  return()
endif()

add_node_test(demo.console_page browser_test.py PageTest)
add_node_test(demo.console_faults browser_test.py FaultsTest)
add_node_test(demo.ten_minutes first_steps_test.py ReaderTest)
add_node_test(demo.tour_and_restart first_steps_test.py DemoTest)
add_node_test(demo.dumps dumps_test.py)
add_node_test(demo.reference reference_test.py)
add_node_test(demo.settings settings_test.py)
add_node_test(demo.notifications notifications_test.py)
add_node_test(demo.alerts alerts_test.py)
add_node_test(demo.monitoring monitoring_test.py ClusterTest)
add_node_test(demo.monitoring_outage monitoring_test.py OutageTest)
add_node_test(demo.course pages_test.py learn/course/*.md)
# Not regions.md, which needs its own demo, nor rights.md, whose test is sql.rights.recipes.
add_node_test(demo.develop pages_test.py develop/[!r]*.md)
add_node_test(demo.rules stories_test.py RulesTest)
add_node_test(demo.assignments assignments_test.py)
add_node_test(demo.story_page story_page_test.py)
add_node_test(demo.playground playground_test.py CommandTest)
add_node_test(demo.playground_page playground_test.py PageTest)
set_tests_properties(demo.playground_page PROPERTIES LABELS "demo;long")
add_node_test(demo.forwarding forwarding_test.py)
add_node_test(demo.lab_gaps labs_test.py GapsTest)
foreach(lab paxos two_phase_commit safe_time)
  add_node_test(demo.lab_${lab} labs_test.py JudgeTest.test_${lab})
  # A judge has a time limit.
  set_tests_properties(demo.lab_${lab} PROPERTIES LABELS "demo;long" RUN_SERIAL TRUE TIMEOUT 1200)
endforeach()
set_tests_properties(demo.console_faults demo.course demo.rules demo.monitoring_outage
                     PROPERTIES LABELS "demo;long")
# It runs up to 40 seeds for each rule, so it gets the time of a simulation test.
set_tests_properties(demo.rules PROPERTIES TIMEOUT 1800)
# A demo takes the default ports, and needs them back when it restarts a node.
set_tests_properties(demo.console_page demo.console_faults demo.ten_minutes demo.course
                     demo.develop PROPERTIES RUN_SERIAL TRUE)

# The tests of one topic share their ports.
foreach(topic paper regions)
  add_node_test(demo.${topic} ${topic}_test.py QuickTest)
  add_node_test(demo.${topic}_long ${topic}_test.py LongTest)
  set_tests_properties(demo.${topic} demo.${topic}_long PROPERTIES RESOURCE_LOCK ${topic})
endforeach()
add_node_test(demo.console_regions browser_test.py RegionsTest)
set_tests_properties(demo.paper_long demo.regions_long demo.console_regions
                     PROPERTIES LABELS "demo;long" TIMEOUT 1200)

foreach(property access joins partitions search session sorts)
  add_node_test(sql.properties.${property} ${property}_test.py)
  add_node_test(sql.properties.${property}.long ${property}_test.py)
  set_property(TEST sql.properties.${property}.long APPEND PROPERTY LABELS long)
  set_property(TEST sql.properties.${property}.long APPEND
               PROPERTY ENVIRONMENT ISOCHRON_WALK_SEEDS=11-24)
endforeach()
add_node_test(sql.properties.conflicts conflicts_test.py)

add_floor(
  workload/checker
  SOURCES append_analysis.cc check.cc cycle_search.cc cycles.cc edn_reader.cc event_decoder.cc
          form.cc graph.cc history.cc history_builder.cc history_format.cc internal_consistency.cc
          json_reader.cc later_targets.cc mixed_graph.cc model.cc operations.cc order_edges.cc
          register_analysis.cc report.cc timestamp_check.cc utf8.cc
  FLOORS runtime
  PACKAGES absl::btree absl::flat_hash_map absl::flat_hash_set absl::function_ref absl::span
           absl::status absl::statusor absl::strings absl::str_format nlohmann_json::nlohmann_json)

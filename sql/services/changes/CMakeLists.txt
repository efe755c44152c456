add_floor(
  sql/services/changes
  SOURCES change_reader.cc change_sorter.cc change_stream.cc command_words.cc json_output.cc
          output_plugin.cc pgoutput.cc published_tables.cc replication_commands.cc
          rewrite_changes.cc rival_updates.cc sender.cc slot_keeper.cc slot_rows.cc slots.cc
          stream_messages.cc
          test_decoding.cc event_collector.cc standby_feed.cc standby_keys.cc passing_row_check.cc
          registration.cc replication.cc
  PROTOS slot.proto standby.proto
  FLOORS runtime storage txn sql/engine/types sql/engine/catalog sql/engine/history sql/engine/rows
         sql/engine/expression sql/engine/plan sql/engine/exec sql/engine/migration sql/engine/views
         sql/engine/frame sql/engine/system sql/engine/session sql/services/audit
  PACKAGES absl::status absl::statusor absl::str_format absl::strings)

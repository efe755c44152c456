add_floor(
  simulation/playground
  SOURCES action.cc agreement.cc board.cc chapters.cc lone_shard.cc one_slot_game.cc replica_game.cc
          replica_words.cc run.cc site.cc transaction_game.cc
  FLOORS runtime storage paxos txn server/http simulation/explorer
  PACKAGES absl::strings nlohmann_json::nlohmann_json)

set(page ${CMAKE_CURRENT_SOURCE_DIR}/page)
set(embed ${CMAKE_SOURCE_DIR}/cmake/Embed.cmake)
file(GLOB page_files CONFIGURE_DEPENDS ${page}/*)
add_custom_command(
  OUTPUT page_files.cc
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${page} -DOUTPUT=page_files.cc
          -DHEADER=simulation/playground/page_files.h -DNAMESPACE=simulation::playground -P ${embed}
  DEPENDS ${page_files} ${embed}
  COMMENT "Embedding the playground's page")
target_sources(simulation_playground PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/page_files.cc)

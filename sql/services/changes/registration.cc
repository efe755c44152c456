#include "sql/services/changes/registration.h"

#include <memory>

#include "sql/engine/session/database.h"
#include "sql/services/changes/replication_commands.h"
#include "sql/services/changes/slot_keeper.h"

namespace sql {
namespace {

std::unique_ptr<BackgroundWork> StartSlotKeeper(Database* primary) {
  return std::make_unique<changes::SlotKeeper>(&primary->core());
}

}  // namespace

void RegisterChangeStreams(Services* services) {
  services->protocol_commands.push_back(
      {.takes = changes::IsReplicationCommand, .run = changes::RunReplicationCommand});
  services->background.push_back(StartSlotKeeper);
}

}  // namespace sql

#include "sql/commands/schema/maintenance.h"

#include "runtime/status_macros.h"
#include "sql/define/named_objects.h"
#include "sql/frame/identity.h"
#include "sql/frame/transact.h"

namespace sql {

using runtime::Task;

Task<absl::Status> RunMaintenance(Frame* frame, ResultSink* sink) {
  const auto& command = frame->node<syntax::Maintenance>();
  CO_RETURN_IF_ERROR(co_await LoadCatalog(frame));
  CO_RETURN_IF_ERROR(co_await UseRightsInForce(frame));
  for (const syntax::Maintenance::Target& target : command.targets) {
    CO_RETURN_IF_ERROR(CheckMaintenanceTarget(target, *frame));
  }
  CO_RETURN_IF_ERROR(CheckRightToMaintain(command, *frame, &frame->notices()));
  if (!command.notice.empty())
    frame->notices().push_back({.sqlstate = "00000", .message = command.notice});
  if (command.analyze)
    CO_RETURN_IF_ERROR(co_await frame->session().database.shared().CountAllTables());
  co_return co_await sink->Complete(command.tag);
}

}  // namespace sql

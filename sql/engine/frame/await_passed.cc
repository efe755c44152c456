#include "sql/engine/frame/await_passed.h"

#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "truetime/truetime.h"

namespace sql {

runtime::Task<absl::Status> AwaitPassed(Frame* frame, runtime::Timestamp time) {
  LoopShared& database = frame->session().database;
  truetime::TrueTime& truetime = database.catalogs().truetime();
  const absl::Status passed = co_await runtime::WithTimeout(database.gateway().options().call_max,
                                                            truetime.WaitUntilAfter(time));
  if (!passed.ok()) CO_RETURN_IF_ERROR(truetime.CheckSafe());
  co_return passed;
}

}  // namespace sql

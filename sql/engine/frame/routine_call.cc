#include "sql/engine/frame/routine_call.h"

#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/syntax/conversion/feature_names.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/stack_depth.h"

namespace sql {
namespace {

// A cached plan may have an older version of the routine, with other privileges.
absl::Status CheckExecute(const Catalog& catalog, const Routine& routine) {
  const Object* const present = catalog.Find(routine.id);
  return Rights(catalog).Require(present != nullptr ? *present : routine, privilege::kExecute);
}

}  // namespace

runtime::Task<absl::StatusOr<Datum>> RunRoutine(Frame* caller, RoutineCall call) {
  const Routine& routine = *call.function->routine;
  Frame frame(caller, /*statement=*/nullptr);
  if (frame.depth() > Frame::kDepthMax) co_return StackDepthExceeded();
  CO_RETURN_IF_ERROR(CheckStackDepth());
  if (routine.result != pseudo_type::kTrigger) frame.ForgetTrigger();
  // The right to run a trigger's function was checked when the trigger was created.
  if (frame.stored_catalog()->enforces_rights() && frame.trigger() == nullptr)
    CO_RETURN_IF_ERROR(CheckExecute(frame.catalog(), routine));
  CO_RETURN_IF_ERROR(CheckOldCode(frame, routine.id));
  if (frame.transaction() != nullptr) frame.transaction()->Use(routine.id);
  frame.EnterRoutine(routine);
  const Containment containment(&frame);
  RoutineSettings settings(&frame, &routine.settings);
  CO_RETURN_IF_ERROR(settings.Apply());
  co_return co_await frame.session().commands->RunBody(&frame, &call);
}

RoutineSettings::RoutineSettings(const Frame* frame, const std::vector<Routine::Setting>* settings)
    : frame_(*frame), session_(frame->session()), settings_(*settings) {}

absl::Status RoutineSettings::Apply() {
  if (settings_.empty()) return absl::OkStatus();
  before_ = session_.settings.Save();
  for (const auto& [name, value] : settings_) {
    const std::optional<std::vector<std::string>> values = std::vector{value};
    if (frame_.stored_catalog()->enforces_rights())
      RETURN_IF_ERROR(CheckRightToSet(frame_, name, values));
    RETURN_IF_ERROR(session_.settings.Set(name, values, /*local=*/true));
    applied_.push_back(name);
    if (name == "session_authorization") applied_.emplace_back("role");  // It resets that too.
    if (applied_.back() == "role")
      RETURN_IF_ERROR(frame_.session().observer->AfterIdentityChange(frame_, name));
  }
  session_.ApplySettings();
  return absl::OkStatus();
}

RoutineSettings::~RoutineSettings() {
  if (applied_.empty()) return;
  session_.settings.Restore(applied_, before_);
  session_.ApplySettings();
}

absl::Status CheckInStableRoutine(const BoundStatement& statement) {
  const syntax::Statement::Node& node = statement.statement->node;
  // The plan of a query tells whether it writes.
  if (statement.IsQuery() || std::holds_alternative<syntax::DeclareCursor>(node) ||
      std::holds_alternative<syntax::Fetch>(node) ||
      std::holds_alternative<syntax::CloseCursor>(node)) {
    return absl::OkStatus();
  }
  return WriteInStableRoutine(syntax::FeatureOf(statement.statement->text));
}

absl::Status WriteInStableRoutine(absl::string_view command) {
  return SqlError(sqlstate::kFeatureNotSupported,
                  absl::StrCat(command, " is not allowed in a non-volatile function"));
}

}  // namespace sql

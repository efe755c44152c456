#include "sql/engine/frame/frame.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/exec/open_partitions.h"
#include "sql/engine/exec/trigger_call.h"
#include "sql/engine/expression/functions/identifiers/row_ids.h"
#include "sql/engine/frame/builtin_calls.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/loop_access.h"
#include "sql/engine/frame/routine_call.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/stopped_writes.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/frame/trigger_calls.h"
#include "sql/engine/plan/bind/namesakes.h"

namespace sql {

Frame::Frame(SessionState* session)
    : session_(*session), base_(*this), notices_(&session->notices) {}

Frame::Frame(Frame* parent, const BoundStatement* statement)
    : Frame(parent, statement, parent->transaction_) {
  ++depth_;
}

Frame::Frame(Frame* parent, const BoundStatement* statement, SqlTransaction* transaction)
    : session_(parent->session_),
      base_(parent->base_),
      parent_(parent),
      depth_(parent->depth_),
      author_(parent->author_),
      acting_user_(parent->acting_user_),
      statement_(statement),
      transaction_(transaction),
      notices_(parent->notices_),
      in_stable_routine_(parent->in_stable_routine_),
      trigger_(parent->trigger()),
      trigger_depth_(parent->trigger_depth_),
      suppresses_triggers_(parent->suppresses_triggers_),
      suppresses_statement_triggers_(parent->suppresses_statement_triggers_),
      restricted_(parent->restricted_),
      contained_(parent->contained_),
      own_(parent->own_) {}

absl::Status Frame::CheckWritable(absl::string_view command) const {
  const bool read_only = transaction_ != nullptr ? transaction_->read_only() : session_.read_only();
  return read_only ? ReadOnlyViolation(command) : CheckWritesNotStopped(session_.settings);
}

absl::Status Frame::RequireBlock(absl::string_view command) const {
  if (block().open()) return absl::OkStatus();
  return SqlError(sqlstate::kNoActiveTransaction,
                  absl::StrCat(command, " can only be used in transaction blocks"));
}

void Frame::UseCatalog(std::shared_ptr<const Catalog> catalog) {
  if (base_.catalog_ != catalog) base_.catalog_ = catalog;
  catalog_ = std::move(catalog);
}

runtime::Task<absl::Status> Frame::UseCatalogOfTransaction() {
  CO_ASSIGN_OR_RETURN(std::shared_ptr<const Catalog> catalog, co_await transaction_->Catalog());
  UseCatalog(std::move(catalog));
  co_return co_await UseRightsInForce(this);
}

runtime::Task<absl::Status> Frame::UseCatalogWithRoles() {
  CO_ASSIGN_OR_RETURN(std::shared_ptr<const Catalog> catalog,
                      co_await transaction_->reader().CatalogWithRoles());
  UseCatalog(std::move(catalog));
  co_return co_await UseRightsInForce(this);
}

const std::shared_ptr<const Catalog>& Frame::stored_catalog() const {
  const Frame* frame = this;
  while (frame->catalog_ == nullptr && frame->parent_ != nullptr) frame = frame->parent_;
  return frame->catalog_;
}

const std::shared_ptr<const Catalog>& Frame::visible_catalog() const {
  const runtime::OnLoop on_loop;  // The sessions of a loop share the catalog's cache.
  const SettingEffects& effects = (has_own_settings() ? *own_->values : settings()).effects();
  session_.scope.set_date_order(effects.date_order);
  const std::shared_ptr<const Catalog>& visible =
      session_.scope.Apply(stored_catalog(), effects.search_path, user());
  const bool has_author = author_ != 0 && NamesDependOnAuthor(*visible, author_);
  const bool has_transition = trigger_ != nullptr && trigger_->trigger->has_transition_table();
  if (!has_author && !has_transition) return visible;
  NameScope scope = visible->scope();
  scope.author = has_author ? author_ : 0;
  if (has_transition) {
    scope.transition = {trigger_->table->id, trigger_->trigger->old_table,
                        trigger_->trigger->new_table};
  }
  return visible->WithScope(scope);
}

void Frame::ActAsOwnerOf(const Object& object) {
  const std::string name = OwnerNameOf(*stored_catalog(), object);
  acting_user_ = std::make_shared<const std::string>(name.empty() ? user() : name);
  author_ = 0;
}

void Frame::RestrictToOwnerOf(const Object& object) {
  if (!stored_catalog()->enforces_rights()) return;
  ActAsOwnerOf(object);
  restricted_ = true;
  contained_ = false;
  own_ = std::make_shared<OwnSettings>();
}

bool Frame::IsUsedByCaller(TableId table) const {
  for (const Frame* frame = parent_; frame != nullptr; frame = frame->parent_) {
    if (frame->plan_ != nullptr && std::ranges::count(frame->plan_->relations, table) > 0)
      return true;
  }
  return false;
}

bool Frame::IsOpenedByCaller(TableId table) const {
  // A statement that fires its AFTER triggers has finished with the partitions of its tables.
  bool has_finished = false;
  for (const Frame* frame = parent_; frame != nullptr; frame = frame->parent_) {
    if (frame->plan_ != nullptr) {
      const OpenPartitions* const open = frame->partitions_;
      if (!has_finished && open != nullptr && open->Has(table, *this)) return true;
      has_finished = false;
    } else if (frame->trigger_ != nullptr) {
      has_finished = frame->trigger_->trigger->timing == Trigger::Timing::kAfter;
    }
  }
  return false;
}

void Frame::NoteSchemaChange() const {
  for (const Frame* frame = parent_; frame != nullptr; frame = frame->parent_) {
    if (frame->partitions_ == nullptr || frame->transaction_ != transaction_) continue;
    frame->partitions_->NoteSchemaChange(
        [transaction = transaction_] { return transaction->migration().catalog().current(); });
  }
}

bool Frame::ServesViewOrPolicy() const {
  for (const Frame* frame = this; frame != nullptr; frame = frame->parent_) {
    if (frame->plan_ == nullptr) continue;
    for (const Need& need : frame->plan_->needs) {
      const Object* const object = frame->plan_->catalog->Find(need.object);
      if (need.filtered || (object != nullptr && object->kind == Object::Kind::kView)) return true;
    }
  }
  return false;
}

void Frame::HideWritesFromCallers() {
  for (Frame* frame = parent_; frame != nullptr; frame = frame->parent_) {
    if (frame->plan_ != nullptr && frame->read_point_ == nullptr) {
      frame->read_point_ = transaction_->TakeReadPoint();
    }
  }
}

void Frame::EnterRoutine(const Routine& routine) {
  in_stable_routine_ = routine.volatility != Routine::Volatility::kVolatile;
  if (routine.security_definer) return ActAsOwnerOf(routine);
  const Catalog& catalog = *stored_catalog();
  const Role* const owner = catalog.enforces_rights() ? catalog.FindRole(routine.owner) : nullptr;
  author_ = owner != nullptr && !owner->attributes.superuser ? OidOf(*owner) : 0;
}

const Frame* Frame::CallingQuery() const {
  for (const Frame* frame = this; frame->in_stable_routine_; frame = frame->parent_) {
    if (frame->parent_->plan_ != nullptr) return frame->parent_;
  }
  return nullptr;
}

void Frame::Warn(absl::string_view sqlstate, absl::string_view message) const {
  notices_->push_back({.sqlstate = std::string(sqlstate), .message = std::string(message)});
}

MemoryLimits Frame::memory_limits() const {
  const DatabaseOptions& options = session_.database.options();
  MemoryLimits limits{.bytes_max = options.statement_memory_max,
                      .workspace = options.workspace,
                      .work_mem = settings().effects().work_mem};
  // The uncounted first steps of many calls or cursors would add up.
  constexpr int kBudgetsWithFreeStep = 32;
  if (depth_ + session_.query_runs > kBudgetsWithFreeStep) limits.step_bytes = 4 << 10;
  return limits;
}

// A plan sees its frame as constant facts, but a body may run statements above it.
runtime::Task<absl::StatusOr<Datum>> Frame::Call(const Function* function, Row arguments) const {
  const runtime::OnLoop on_loop;
  auto* const frame = const_cast<Frame*>(this);
  return StayOnLoop(function->routine != nullptr
                        ? RunRoutine(frame, {function, std::move(arguments)})
                        : CallInFrame(frame, function, std::move(arguments)));
}

runtime::Task<absl::StatusOr<Datum>> Frame::Fire(const TriggerCall* call) const {
  const runtime::OnLoop on_loop;
  return StayOnLoop(CallTrigger(const_cast<Frame*>(this), call));
}

absl::Status Frame::BeginAction(const Table& child) const {
  const runtime::OnLoop on_loop;
  RETURN_IF_ERROR(session_.observer->BeforeAction(*this, child));
  auto* const frame = const_cast<Frame*>(this);
  frame->ActAsOwnerOf(child);
  ++frame->trigger_depth_;
  return absl::OkStatus();
}

void Frame::EndAction() const {
  auto* const frame = const_cast<Frame*>(this);
  frame->acting_user_ = parent_->acting_user_;
  frame->author_ = parent_->author_;
  --frame->trigger_depth_;
}

runtime::Task<absl::StatusOr<std::vector<Row>>> Frame::ReadView(const ViewRequest* request) const {
  const runtime::OnLoop on_loop;
  return StayOnLoop(ReadViewInFrame(const_cast<Frame*>(this), request));
}

absl::StatusOr<Datum> Frame::KeyOfCurrentRow(const Table& table, size_t position) const {
  if (statement_ == nullptr || statement_->cursor_row == nullptr)
    return SessionFacts::KeyOfCurrentRow(table, position);
  const CursorRow& row = *statement_->cursor_row;
  RETURN_IF_ERROR(row.status);
  const auto [key, end] = row.keys.equal_range(table.id);
  if (std::distance(key, end) == 1 && position < key->second.size() &&
      row.unions.contains(table.id) == table.is_union())
    return key->second[position];
  return SqlError(sqlstate::kInvalidCursorState,
                  absl::StrCat("cursor \"", row.cursor,
                               "\" is not a simply updatable scan of table \"", table.name, "\""));
}

std::optional<std::string> Frame::Setting(absl::string_view name) const {
  if (!has_own_settings()) return session_.Setting(name);
  const runtime::OnLoop on_loop;
  const Containment containment(const_cast<Frame*>(this));
  return session_.Setting(name);
}

absl::Status Frame::SetConfig(const std::string& name, const std::optional<std::string>& value,
                              bool local) const {
  const runtime::OnLoop on_loop;
  RETURN_IF_ERROR(session_.CheckSetConfig(name, value));
  if (!local || !value) RETURN_IF_ERROR(session_.StayHome());
  if (name == "transaction_isolation") return absl::OkStatus();
  std::optional<std::vector<std::string>> values;
  if (value.has_value()) values.emplace(1, *value);
  session_.inputs.NoteEffect({Datum(name), value ? Datum(*value) : Datum(), Datum(local)});
  const Containment containment(const_cast<Frame*>(this));
  RETURN_IF_ERROR(SetAsUser(*this, name, values, local));
  session_.ApplySettings();
  return absl::OkStatus();
}

// No rollback puts a seeded value back, so a later attempt gets the recorded one (TX-REPLAY).
absl::StatusOr<Datum> Frame::DrawFraction() const {
  if (!session_.seeded) return SessionFacts::DrawFraction();
  StepInputs::Call call{.text = "random", .lasting = true};
  if (auto old = session_.inputs.Recall(call)) return *std::move(old);
  call.result = Datum(session_.seeded->Fraction());
  return session_.inputs.Note(std::move(call));
}

VectorUpkeep* Frame::vector_upkeep() const { return session_.database.vector_upkeep(); }

absl::StatusOr<RowAddresses*> Frame::UseRowAddresses() const {
  if (session_.route != nullptr) {
    const runtime::OnLoop on_loop;
    RETURN_IF_ERROR(session_.StayHome());
  }
  return &session_.row_addresses;
}

int64_t Frame::statement_start() const {
  session_.inputs.NoteUseOfStatementStart();
  return session_.request.statement_start;
}

int64_t Frame::clock() const {
  return session_.inputs.Clock(ToTimestamptz(session_.database.Now()));
}

int64_t Frame::RisingClock() const {
  session_.rising_clock =
      std::max(session_.rising_clock + 1, ToTimestamptz(session_.database.Now()));
  return session_.inputs.Clock(session_.rising_clock);
}

const BoundStatement& Frame::ClientStatement() const {
  const BoundStatement* outermost = statement_;
  for (const Frame* frame = parent_; frame != nullptr; frame = frame->parent_) {
    if (frame->statement_ != nullptr) outermost = frame->statement_;
  }
  return *outermost;
}

int64_t Frame::NewRowId() const {
  LoopShared& shared = session_.database;
  runtime::Timestamp now = shared.Now();
  const int64_t id = shared.row_ids().Next(ToTimestamptz(now));
  // The wait lasts about a microsecond for each thread that draws ids. It also ends if the clock
  // was set back, or stands still as a simulated one does.
  constexpr int kClockReadsMax = 1000;
  for (int i = 0; i < kClockReadsMax && RowIds::IsTooEarly(id, ToTimestamptz(now)); ++i) {
    const runtime::Timestamp before = std::exchange(now, shared.Now());
    if (now <= before) break;
  }
  return session_.inputs.RowId(id);
}

Containment::Containment(Frame* frame) : frame_(*frame) {
  if (!frame_.restricted_ || std::exchange(frame_.contained_, true)) return;
  before_ = frame_.settings().Save();
  if (!frame_.own_->values.has_value()) return;
  frame_.settings().RollBackTo(frame_.own_->values->Save());
  frame_.session().ApplySettings();
}

Containment::~Containment() {
  if (!before_.has_value()) return;
  frame_.contained_ = false;
  if (Frame::OwnSettings& own = *frame_.own_; own.values || !frame_.settings().AreAsAt(*before_)) {
    own.values = frame_.settings();
    own.format = frame_.session().format;
    own.format.time_zone = &own.values->effects().time_zone;
  }
  frame_.settings().RollBackTo(*before_);
  frame_.session().ApplySettings();
}

absl::Status RestrictedViolation(absl::string_view action) {
  return SqlError(sqlstate::kInsufficientPrivilege,
                  absl::StrCat("cannot ", action, " within security-restricted operation"));
}

}  // namespace sql

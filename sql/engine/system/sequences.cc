// nextval() and its relatives, and the view pg_sequences.
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/coordination/coordination.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/session_sequences.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/stopped_writes.h"
#include "sql/engine/frame/transaction/route.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/types/value_coding.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {

using runtime::Task;

namespace {

absl::StatusOr<const Table*> SequenceOfOid(const Catalog& catalog, int64_t oid) {
  const CatalogObject object = FindObject(catalog, static_cast<uint32_t>(oid));
  if (!IsInPgClass(object)) {
    return SqlError(sqlstate::kUndefinedTable,
                    absl::StrCat("relation with OID ", oid, " does not exist"));
  }
  if (object.table->sequence && object.table->database == catalog.scope().database)
    return object.table;
  const std::string& name = object.index != nullptr ? object.index->name : object.table->name;
  return SqlError(sqlstate::kWrongObjectType, absl::StrCat("\"", name, "\" is not a sequence"));
}

// The same, and checks that the user has one of the privileges. An identity column needs none.
absl::StatusOr<const Table*> UsableSequence(const Frame& frame, int64_t oid, PrivilegeSet any_of) {
  const Catalog& catalog = frame.catalog();
  ASSIGN_OR_RETURN(const Table* const table, SequenceOfOid(catalog, oid));
  const SequenceDefinition& sequence = *table->sequence;
  const bool draws = any_of == (privilege::kUsage | privilege::kUpdate);
  if (!draws || !sequence.identity || !frame.IsChanging(*sequence.owner_table)) {
    RETURN_IF_ERROR(Rights(catalog).Require(*table, any_of));
  }
  return table;
}

absl::Status NotYetDefined(absl::string_view what) {
  return SqlError(sqlstate::kNotInPrerequisiteState,
                  absl::StrCat(what, " is not yet defined in this session"));
}

Sequences& SequencesOf(const Frame& frame) {
  return frame.session().database.coordination().sequences();
}

// Describes a call for StepInputs. It names the sequence, whose OID may differ in a replay.
StepInputs::Call SequenceCall(const Function& function, const Table& sequence) {
  return {.text = absl::StrCat(function.name, " ", sequence.schema, ".", sequence.name),
          .counter = RulesOfSequence(sequence).key,
          .lasting = function.Has(kLastingEffect)};
}

absl::Status CheckSequenceWritable(const Frame& frame, const Function& function,
                                   const Table& sequence) {
  if (!frame.catalog().is_standby() && (sequence.temporary() || !frame.session().read_only()))
    return CheckWritesNotStopped(frame.session().settings);
  return ReadOnlyViolation(function.name + "()");
}

// Fails with 57P03 if the node is cut off, and its region does not keep the sequence (SC-REGION).
absl::Status CheckSequenceInReach(const Frame& frame, const Table& sequence) {
  SqlTransaction* const transaction = frame.transaction();
  // Reach() makes the transaction depend on the definition, which a connected one must not.
  if (transaction == nullptr || transaction->reader().CheckConnected().ok())
    return absl::OkStatus();
  return transaction->locator().Reach(sequence.id);
}

// A statement that draws a table's serial key is forwarded before it draws, if the counter and the
// table's last rows are led in one region. It would go there anyway, and a reservation from here
// takes several trips (TX-FORWARD).
absl::Status ForwardToCounter(const Frame& frame, const SequenceDefinition& sequence,
                              const storage::Key& counter) {
  Route* const route = frame.transaction() != nullptr ? frame.transaction()->route() : nullptr;
  if (route == nullptr || !sequence.home || !frame.IsChanging(*sequence.home))
    return absl::OkStatus();
  const Table* const table = frame.stored_catalog()->FindTable(*sequence.home);
  if (table == nullptr || table->partitioning || table->interleave_in) return absl::OkStatus();
  const Index& primary = table->primary();
  if (sequence.owner_table != table->id ||
      table->columns[primary.columns.front().column].id != sequence.owner_column) {
    return absl::OkStatus();
  }
  const storage::Key last_row = absl::StrCat(IndexPrefix(table->id, primary.id), "\xff");
  const Forwarder& forwarder = frame.session().database.forwarder();
  const std::optional<Forwarder::Leader> of_counter = forwarder.LeaderOf(counter);
  const std::optional<Forwarder::Leader> of_rows = forwarder.LeaderOf(last_row);
  // If the leader of the rows is not known, the route asks for it.
  if (of_rows &&
      (!of_counter || forwarder.RegionOf(of_counter->node) != forwarder.RegionOf(of_rows->node)))
    return absl::OkStatus();
  return route->NoteKeys(*frame.transaction(), absl::MakeConstSpan(&last_row, 1), /*writes=*/true);
}

// TX-GIVE-WAY: the catalog of a snapshot may name a counter that a restart has replaced.
bool MayHaveOldCounters(const Frame& frame) {
  const SqlTransaction* const transaction = frame.transaction();
  return transaction != nullptr && transaction->may_give_way() &&
         transaction->reader().has_old_catalog();
}

// Returns the newest definition of the sequence. A block that has given way is replayed instead.
Task<absl::StatusOr<std::shared_ptr<const Table>>> NewestSequence(Frame* frame, const Table* old) {
  CO_RETURN_IF_ERROR(frame->transaction()->CheckInPresent());
  CO_ASSIGN_OR_RETURN(const CatalogLease lease,
                      co_await frame->session().database.catalogs().NewestOrKept());
  const Table* const newest = lease.catalog->FindTable(old->id);
  if (newest != nullptr) co_return std::shared_ptr<const Table>(lease.catalog, newest);
  co_return SqlError(sqlstate::kUndefinedTable,
                     absl::StrCat("relation \"", old->name, "\" does not exist"));
}

Task<absl::StatusOr<Datum>> NextValue(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(
      const Table* sequence,
      UsableSequence(*frame, arguments[0].integer(), privilege::kUsage | privilege::kUpdate));
  std::shared_ptr<const Table> newest;
  if (MayHaveOldCounters(*frame)) {
    CO_ASSIGN_OR_RETURN(newest, co_await NewestSequence(frame, sequence));
    sequence = newest.get();
  }
  // TX-DRAW: a new attempt could draw in order too, but would leave a gap.
  if (SqlTransaction* const transaction = frame->transaction()) {
    CO_RETURN_IF_ERROR(co_await transaction->PassGate(txn::Effect::kDrawnValue));
  }
  const TableId id = sequence->id;
  SessionSequences& own = frame->session().sequences;
  StepInputs& inputs = frame->session().inputs;
  StepInputs::Call call = SequenceCall(*self, *sequence);
  StepInputs::SequenceValue next{
      .text = std::move(call.text), .counter = std::move(call.counter), .sequence = id};
  if (const std::optional<int64_t> old = inputs.RecallNextValue(next)) {
    own.Change(own.last = id).value = *old;
    co_return Datum(*old);
  }
  CO_RETURN_IF_ERROR(CheckSequenceWritable(*frame, *self, *sequence));
  CO_RETURN_IF_ERROR(CheckSequenceInReach(*frame, *sequence));
  CO_RETURN_IF_ERROR(ForwardToCounter(*frame, *sequence->sequence, next.counter));
  Sequences::Drawn last = own.drawn.contains(id) ? own.drawn.at(id) : Sequences::Drawn();
  CO_ASSIGN_OR_RETURN(const Sequences::Drawn drawn,
                      co_await SequencesOf(*frame).Next(RulesOfSequence(*sequence), std::move(last),
                                                        &frame->session().database.gateway()));
  own.Change(own.last = id) = drawn;
  next.value = drawn.value;
  CO_RETURN_IF_ERROR(inputs.NoteNextValue(std::move(next)));
  co_return Datum(drawn.value);
}

Task<absl::StatusOr<Datum>> SetSequenceValue(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(const Table* sequence,
                      UsableSequence(*frame, arguments[0].integer(), privilege::kUpdate));
  std::shared_ptr<const Table> newest;
  if (MayHaveOldCounters(*frame)) {
    CO_ASSIGN_OR_RETURN(newest, co_await NewestSequence(frame, sequence));
    sequence = newest.get();
  }
  const TableId id = sequence->id;
  const SequencePosition position{.value = arguments[1].integer(),
                                  .called = arguments.size() < 3 || arguments[2].boolean()};
  SessionSequences& own = frame->session().sequences;
  StepInputs& inputs = frame->session().inputs;
  StepInputs::Call call = SequenceCall(*self, *sequence);
  for (size_t i = 1; i < arguments.size(); ++i) AppendDatum(arguments[i], &call.text);
  if (std::optional<absl::StatusOr<Datum>> old = inputs.Recall(call)) {
    if (old->ok() && position.called) own.Change(id).value = position.value;
    co_return *std::move(old);
  }
  absl::Status status = CheckSequenceWritable(*frame, *self, *sequence);
  if (status.ok()) status = CheckSequenceInReach(*frame, *sequence);
  if (status.ok())
    status = co_await SequencesOf(*frame).Set(RulesOfSequence(*sequence), position,
                                              &frame->session().database.gateway());
  if (status.ok() && position.called) own.Change(id) = {.value = position.value};
  call.result = status.ok() ? absl::StatusOr<Datum>(Datum(position.value)) : status;
  co_return inputs.Note(std::move(call));
}

Task<absl::StatusOr<Datum>> CurrentSequenceValue(const Function*, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(
      const Table* const sequence,
      UsableSequence(*frame, arguments[0].integer(), privilege::kUsage | privilege::kSelect));
  const SessionSequences& own = frame->session().sequences;
  const auto found = own.drawn.find(sequence->id);
  if (found == own.drawn.end())
    co_return NotYetDefined(absl::StrCat("currval of sequence \"", sequence->name, "\""));
  co_return Datum(found->second.value);
}

Task<absl::StatusOr<Datum>> LastDrawnValue(const Function*, Row, Frame* frame) {
  const SessionSequences& own = frame->session().sequences;
  const auto found = own.drawn.find(own.last);
  if (found == own.drawn.end() || frame->catalog().FindTable(own.last) == nullptr)
    co_return NotYetDefined("lastval");
  CO_RETURN_IF_ERROR(
      Rights(frame->catalog())
          .Require(*frame->catalog().Find(own.last), privilege::kUsage | privilege::kSelect));
  co_return Datum(found->second.value);
}

// Returns null if no value has been drawn.
Task<absl::StatusOr<Datum>> ReadLastValue(const Table* sequence, const Frame* frame) {
  CO_RETURN_IF_ERROR(CheckSequenceInReach(*frame, *sequence));
  CO_ASSIGN_OR_RETURN(const SequencePosition position,
                      co_await SequencesOf(*frame).Read(RulesOfSequence(*sequence)));
  co_return position.called ? Datum(position.value) : Datum();
}

Task<absl::StatusOr<Datum>> StoredSequenceValue(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(
      const Table* const sequence,
      UsableSequence(*frame, arguments[0].integer(), privilege::kUsage | privilege::kSelect));
  StepInputs::Call call = SequenceCall(*self, *sequence);
  if (auto old = frame->session().inputs.Recall(call)) co_return *std::move(old);
  call.result = co_await ReadLastValue(sequence, frame);
  co_return frame->session().inputs.Note(std::move(call));
}

// The functions that use a counter record their own calls. A gap in a sequence does no harm, so
// nextval() has no lasting effect.
constexpr FunctionEntry kSequenceFunctions[] = {
    {"nextval(regclass) int8", NextValue, kOnAnyNode},
    {"currval(regclass) int8", CurrentSequenceValue, kOnAnyNode},
    {"lastval() int8", LastDrawnValue, kOnAnyNode},
    {"setval(regclass, int8) int8", SetSequenceValue, kLastingEffect},
    {"setval(regclass, int8, bool) int8", SetSequenceValue, kLastingEffect},
    {"pg_sequence_last_value(regclass) int8", StoredSequenceValue},
};

Task<absl::Status> FillSequenceValues(Frame* frame, ViewRows* rows) {
  for (const Table* object : rows->ListedObjects()) {
    if (!object->sequence) continue;
    const SequenceDefinition& sequence = *object->sequence;
    Datum last;
    if (Rights(frame->catalog()).On(*object) & (privilege::kUsage | privilege::kSelect)) {
      CO_ASSIGN_OR_RETURN(last, co_await ReadLastValue(object, frame));
    }
    rows->Add({{"schemaname", Text(object->schema)},
               {"sequencename", Text(object->name)},
               {"sequenceowner", OwnerNameOf(*frame, *object)},
               {"data_type", Number(OidOf(Type{sequence.type}))},
               {"start_value", Number(sequence.start)},
               {"min_value", Number(sequence.min)},
               {"max_value", Number(sequence.max)},
               {"increment_by", Number(sequence.increment)},
               {"cycle", Datum(sequence.cycle)},
               {"cache_size", Number(sequence.cache)},
               {"last_value", last}});
  }
  co_return absl::OkStatus();
}

// clang-format off
constexpr SystemView kSequenceViews[] = {
    {12007, "pg_catalog", "pg_sequences",
     "schemaname name, sequencename name, sequenceowner name, data_type regtype, "
     "start_value int8, min_value int8, max_value int8, increment_by int8, cycle bool, "
     "cache_size int8, last_value int8",
     FillSequenceValues, kReadsOwners, {{"sequencename", ObjectsNamed}}},
};
// clang-format on

}  // namespace

FunctionEntries SequenceFunctions() { return kSequenceFunctions; }
SystemViews SequenceViews() { return kSequenceViews; }

}  // namespace sql

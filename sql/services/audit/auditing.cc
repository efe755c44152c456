#include "sql/services/audit/auditing.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/expression/functions/objects/function_rights.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/frame/observer.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/plan/system_view.h"
#include "sql/engine/print/names.h"
#include "sql/engine/roles/scram.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/services/audit/audit_rows.h"
#include "sql/services/audit/audit_trail.h"
#include "sql/services/audit/registration.h"

namespace sql {

using runtime::Task;

namespace {

// Beyond this, a retry may record a read again.
constexpr size_t kRememberedReadsMax = 1000;

class SessionAuditor final : public SessionObserver {
 public:
  explicit SessionAuditor(AuditTrail* node_trail) : trail(node_trail) {}

  // AuditedServices() has made the observer of every session that these functions get.
  static SessionAuditor& Of(const Frame& frame) {
    return static_cast<SessionAuditor&>(*frame.session().observer);
  }

  // The answer lasts for the transaction, whose later records may have to replace earlier ones.
  bool Spreads() {
    if (!spreads.has_value()) spreads = trail->spreads();
    return *spreads;
  }

  void BeginTransaction() override {
    reads.clear();
    spreads.reset();
  }
  std::optional<Task<absl::Status>> AdmitPlan(const Frame* frame,
                                              const PlannedStatement* plan) override;
  Task<absl::Status> BeforeViewRead(const Frame* frame, const ViewRequest* request) override;
  absl::Status BeforeAction(const Frame& frame, const Table& child) override;
  WaitingBody BodyFor(const Function& function) const override;
  absl::Status AfterSchemaChange(const Frame& frame, const SchemaStep& step) override;
  absl::Status AfterIdentityChange(const Frame& frame, absl::string_view setting) override;
  absl::Status AfterError(const Frame& frame, const absl::Status& error) override;
  void AfterCommit() override {
    if (std::exchange(changes, 0) > 0) trail->Wake(std::exchange(has_spread_rows, false));
  }

  AuditTrail* const trail;      // If it is null, nothing is recorded.
  uint64_t changes = 0;         // Their number, which orders the records of a transaction.
  std::set<std::string> reads;  // Digests, so that a retry records no read again.
  std::optional<bool> spreads;
  bool has_spread_rows = false;  // Among the changes.
};

class NodeAuditor final : public NodeObserver {
 public:
  explicit NodeAuditor(AuditTrail* trail) : trail_(trail) {}

  void AfterLogin(LoginAttempt login, const absl::Status& outcome) const override {
    if (trail_ == nullptr) return;
    trail_->NoteLogin({.event = {},
                       .command = login.replication ? "REPLICATION" : "SQL",
                       .user = std::move(login.user),
                       .database = std::move(login.database),
                       .client_address = std::move(login.client_address),
                       .application_name = std::move(login.application_name),
                       .process_id = login.process_id},
                      outcome);
  }
  std::unique_ptr<SessionObserver> ObserveSession() const override {
    return std::make_unique<SessionAuditor>(trail_);
  }

 private:
  AuditTrail* const trail_;
};

AuditTrail* TrailOf(const Frame& frame) { return SessionAuditor::Of(frame).trail; }

bool KeepsTrail(const Frame& frame) { return TrailOf(frame) != nullptr && TrailOf(frame)->is_on(); }

// Only the statement itself is recorded. Its caller may have a password among its arguments.
void AddClientAndStatement(const Frame& frame, AuditRecord* record) {
  const SessionState& session = frame.session();
  record->user = frame.Setting("isochron.job_login").value_or("");
  if (record->user.empty()) record->user = session.record.user;
  record->role = frame.user();
  record->database = session.record.database;
  record->client_address = session.record.client_address;
  record->application_name = session.record.application_name;
  record->node = session.database.world().node().value();
  record->process_id = session.record.process_id;
  const BoundStatement* const statement = frame.NearestStatement();
  if (statement == nullptr) {
    record->statement = session.record.query;
  } else {
    // A statement that a command has made has no text of its own.
    record->statement = statement->statement->text.empty() ? statement->parsed->statement().text
                                                           : std::string(statement->Text());
  }
}

// It is the same for the records that one request of the client would repeat.
std::string KindOfRecord(const Frame& frame, const AuditRecord& record) {
  std::string kind = absl::StrCat(frame.session().request.statement_start, " ", record.command);
  for (const std::string& object : record.objects) absl::StrAppend(&kind, " ", object);
  for (const std::string* text : {&record.role, &record.detail, &record.statement})
    kind.append(1, '\0').append(*text);
  return Sha256(kind);
}

absl::Status WriteChangeRecord(const Frame& frame, AuditRecord record, bool once_per_request) {
  SessionState& session = frame.session();
  // Only a sender that forwards schema changes is sure to name its client.
  if (record.command != "CREATE TABLE") RETURN_IF_ERROR(session.StayHome());
  RETURN_IF_ERROR(frame.transaction()->reader().CheckConnected());
  AddClientAndStatement(frame, &record);
  if (session.is_guest) record.node = frame.transaction()->underlying().id().gateway.value();
  record.of_change = true;
  SessionAuditor& auditor = SessionAuditor::Of(frame);
  record.number = ++auditor.changes;
  // Other changes write system rows anyway.
  record.is_spread = record.event == "write" && auditor.Spreads();
  if (record.is_spread) auditor.has_spread_rows = true;
  const std::string kind = once_per_request ? KindOfRecord(frame, record) : "";
  return PutAuditRecord(std::move(record), &frame.transaction()->underlying(), kind);
}

Task<absl::Status> PutRequestRecord(const AuditRecord* record, txn::Transaction* transaction) {
  co_return PutAuditRecord(*record, transaction);
}

Task<absl::Status> CommitRequestRecord(const Frame* frame, AuditRecord record) {
  const absl::StatusOr<runtime::Timestamp> committed =
      co_await frame->session().database.gateway().Run(std::bind_front(PutRequestRecord, &record));
  TrailOf(*frame)->Wake(record.is_spread);
  // The statement has done nothing, so its own outcome is known.
  if (!absl::IsUnknown(committed.status())) co_return committed.status();
  co_return absl::UnavailableError("the audit trail is out of reach");
}

// Commits the record, unless the client's request has made the same read before.
Task<absl::Status> CommitReadRecord(const Frame* frame, AuditRecord read) {
  SessionState& session = frame->session();
  CO_RETURN_IF_ERROR(session.StayHome());
  if (frame->transaction() != nullptr)
    CO_RETURN_IF_ERROR(frame->transaction()->reader().CheckConnected());
  AddClientAndStatement(*frame, &read);
  std::string kind = KindOfRecord(*frame, read);
  std::set<std::string>& recorded = SessionAuditor::Of(*frame).reads;
  if (recorded.contains(kind)) co_return absl::OkStatus();
  read.is_spread = TrailOf(*frame)->spreads();
  CO_RETURN_IF_ERROR(co_await CommitRequestRecord(frame, std::move(read)));
  if (recorded.size() == kRememberedReadsMax) recorded.clear();
  recorded.insert(std::move(kind));
  co_return absl::OkStatus();
}

// The views that are open to every role show only asterisks in these columns.
bool ReadsVerifiers(const ViewRequest& request) {
  const Table& view = *request.view;
  if (view.kind != Table::Kind::kSystemView ||
      (view.name != "pg_authid" && view.name != "pg_shadow"))
    return false;
  const auto is_verifier = [&view](size_t column) {
    return view.columns[column].name == "rolpassword" || view.columns[column].name == "passwd";
  };
  return request.columns == nullptr || std::ranges::any_of(*request.columns, is_verifier);
}

std::string AuditedArguments(const Frame& frame, const Function& function, const Row& arguments) {
  std::string text;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const Datum& value = arguments[i];
    const Type& type = function.arguments[std::min(i, function.arguments.size() - 1)];
    if (i > 0) text += ", ";
    if (value.is_null()) {
      text += "NULL";
    } else {
      // An argument of the type `any` comes as a text.
      text += QuoteLiteral(type.id == TypeId::kUnknown ? value.text()
                                                       : ToText(type, value, frame.format()));
    }
  }
  return text;
}

// A cast has no name of its own. `before` has its types, also if the step creates or drops it.
std::string NameInSchemaRecord(const Catalog& before, const Object& object) {
  const auto* const cast = ObjectAs<UserCast>(&object);
  if (cast == nullptr) return AuditedName(object);
  const Catalog pathless(before, {.database = object.database, .search_path = {}});
  const auto name = [&pathless](uint32_t oid) {
    const std::optional<Type> type = TypeOfOid(pathless, oid);
    return type ? CastName(pathless, *type) : absl::StrCat(oid);
  };
  return absl::StrCat("cast (", name(cast->source()), " AS ", name(cast->target()), ")");
}

// A read of the past is recorded if the table was audited then, or is now.
Table::Audit AuditOfTable(const Frame& frame, TableId id) {
  const auto audit_in = [id](const Catalog& catalog) {
    const Table* const table = catalog.FindTable(id);
    return table != nullptr ? AuditInForce(catalog, *table) : Table::Audit::kNone;
  };
  const Table::Audit seen = audit_in(*frame.stored_catalog());
  if (!frame.transaction()->reader().has_old_catalog()) return seen;
  return std::max(seen, audit_in(*frame.session().database.catalogs().LastKnown()));
}

// The check of a foreign key is no read, and neither is a write that needs no SELECT privilege.
bool ReadsRowsOf(const PlannedStatement& plan, TableId id) {
  return !plan.changes_rows || std::ranges::any_of(plan.needs, [&](const Need& need) {
    return (need.privilege & privilege::kSelect) != 0 &&
           (need.object == id ||
            DescendsFrom(*plan.catalog, *plan.catalog->FindTable(id), need.object));
  });
}

const char* CommandOfPlan(const PlannedStatement& plan) {
  constexpr const char* kCommands[] = {"SELECT", "INSERT", "UPDATE", "DELETE", "MERGE"};
  return kCommands[static_cast<size_t>(plan.kind)];
}

const char* EventOfSchemaChange(const Frame& frame) {
  const std::string& tag = frame.node<syntax::SchemaChange>().tag;
  if (tag == syntax::kCreateRole || tag == syntax::kAlterRole || tag == syntax::kDropRole)
    return "role";
  return syntax::CommandAs<syntax::PrivilegeStatement>(*frame.statement().statement) != nullptr
             ? "rights"
             : "schema";
}

Task<absl::Status> AuditQuery(const Frame* frame, const PlannedStatement* plan) {
  AuditRecord read{.event = "read", .command = CommandOfPlan(*plan)};
  AuditRecord write{.event = "write", .command = read.command};
  for (const TableId id : plan->relations) {
    const Table::Audit audit = AuditOfTable(*frame, id);
    if (audit == Table::Audit::kNone) continue;
    const std::string name = AuditedName(*plan->catalog->FindTable(id));
    if (audit == Table::Audit::kAll && ReadsRowsOf(*plan, id)) read.objects.push_back(name);
    if (std::ranges::count(plan->targets, id) > 0) write.objects.push_back(name);
  }
  if (!read.objects.empty()) CO_RETURN_IF_ERROR(co_await CommitReadRecord(frame, std::move(read)));
  if (write.objects.empty()) co_return absl::OkStatus();
  // A trigger or a loop may run a statement for each of a million rows.
  co_return WriteChangeRecord(*frame, std::move(write), /*once_per_request=*/frame->depth() > 1);
}

// Runs the body of a function, and records the call with its outcome.
Task<absl::StatusOr<Datum>> AuditedCall(const Function* function, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(frame->session().StayHome());
  AuditRecord record{.event = AuditEventOf(*function),
                     .command = function->name + "()",
                     .detail = AuditedArguments(*frame, *function, arguments)};
  absl::StatusOr<Datum> result =
      co_await std::get<WaitingBody>(function->body)(function, std::move(arguments), frame);
  // A refusal has a record of its own, at a limited rate.
  if (HasState(result.status(), sqlstate::kInsufficientPrivilege)) co_return result;
  if (!result.ok())
    record.detail =
        absl::StrCat("failed with ", ReportOf(result.status()).sqlstate, ": ", record.detail);
  AuditNote(*frame, std::move(record));
  co_return result;
}

// --- The events of the engine ---

// An audited table proves the cluster's level, even if this node has not learned of it yet.
std::optional<Task<absl::Status>> SessionAuditor::AdmitPlan(const Frame* frame,
                                                            const PlannedStatement* plan) {
  if (trail == nullptr) return std::nullopt;
  for (const TableId id : plan->relations) {
    if (AuditOfTable(*frame, id) != Table::Audit::kNone) return AuditQuery(frame, plan);
  }
  return std::nullopt;
}

WaitingBody SessionAuditor::BodyFor(const Function& function) const {
  return AuditEventOf(function) != nullptr ? &AuditedCall : std::get<WaitingBody>(function.body);
}

absl::Status SessionAuditor::AfterSchemaChange(const Frame& frame, const SchemaStep& step) {
  if (!KeepsTrail(frame)) return absl::OkStatus();
  std::set<std::string> names;
  for (const CatalogChanges* changed :
       {&step.changes, &step.edit.annotations, &step.edit.large_objects}) {
    for (const auto& [id, object] : *changed) {
      for (const Object* version : {step.before->Find(id), object.get()}) {
        if (version != nullptr && !version->temporary())
          names.insert(NameInSchemaRecord(*step.before, *version));
      }
    }
  }
  if (names.empty() && !step.edit.placement && step.edit.large_objects.empty())
    return absl::OkStatus();
  return AuditChange(frame, {.event = EventOfSchemaChange(frame),
                             .command = frame.node<syntax::SchemaChange>().tag,
                             .objects = {names.begin(), names.end()}});
}

absl::Status SessionAuditor::BeforeAction(const Frame& frame, const Table& child) {
  if (TrailOf(frame) == nullptr ||
      AuditInForce(*frame.stored_catalog(), child) == Table::Audit::kNone)
    return absl::OkStatus();
  return WriteChangeRecord(
      frame, {.event = "write", .command = "FOREIGN KEY", .objects = {AuditedName(child)}},
      /*once_per_request=*/true);
}

// It records a read of the passwords' verifiers.
Task<absl::Status> SessionAuditor::BeforeViewRead(const Frame* frame, const ViewRequest* request) {
  if (!ReadsVerifiers(*request) || !KeepsTrail(*frame)) co_return absl::OkStatus();
  AuditRecord read{.event = "read", .command = "SELECT", .objects = {AuditedName(*request->view)}};
  co_return co_await CommitReadRecord(frame, std::move(read));
}

absl::Status SessionAuditor::AfterError(const Frame& frame, const absl::Status& error) {
  if (!HasState(error, sqlstate::kInsufficientPrivilege) || !KeepsTrail(frame))
    return absl::OkStatus();
  RETURN_IF_ERROR(frame.session().StayHome());
  AuditNote(frame, {.event = "refused", .command = "SQL", .detail = ReportOf(error).message});
  return absl::OkStatus();
}

absl::Status SessionAuditor::AfterIdentityChange(const Frame& frame, absl::string_view setting) {
  if (!KeepsTrail(frame)) return absl::OkStatus();
  RETURN_IF_ERROR(frame.session().StayHome());
  const bool of_role = absl::EqualsIgnoreCase(setting, "role");
  AuditNote(frame, {.event = "identity",
                    .command = of_role ? "SET ROLE" : "SET SESSION AUTHORIZATION",
                    .objects = {QuoteIdentifier(frame.settings().effects().user)}});
  return absl::OkStatus();
}

}  // namespace

std::string AuditedName(const Object& object) {
  if (object.kind == Object::Kind::kLargeObject)
    return absl::StrCat("large object ", static_cast<uint32_t>(object.id.value()));
  return object.schema.empty() ? QuoteIdentifier(object.name)
                               : QuoteQualified(object.schema, object.name);
}

absl::Status AuditChange(const Frame& frame, AuditRecord record) {
  if (!KeepsTrail(frame)) return absl::OkStatus();
  return WriteChangeRecord(frame, std::move(record), /*once_per_request=*/false);
}

Task<absl::Status> AuditRequest(const Frame* frame, AuditRecord record) {
  if (!KeepsTrail(*frame)) co_return absl::OkStatus();
  AddClientAndStatement(*frame, &record);
  co_return co_await CommitRequestRecord(frame, std::move(record));
}

void AuditNote(const Frame& frame, AuditRecord record) {
  if (!KeepsTrail(frame)) return;
  AddClientAndStatement(frame, &record);
  TrailOf(frame)->Note(std::move(record));
}

const char* AuditEventOf(const Function& function) {
  if (function.Has(kAuditsItself)) return nullptr;
  if (function.Has(kNeedsReplication)) return "stream";
  if (function.Has(kSignalsSession)) return "signal";
  const bool may_change = (function.traits & (kLastingEffect | kUnrepeatable | kWritesRows)) != 0;
  return may_change && !IsOpenToPublic(function) ? "call" : nullptr;
}

Services AuditedServices(const Builtins* builtins, AuditTrail* trail) {
  Services services(builtins, std::make_shared<const NodeAuditor>(trail));
  services.Keep(trail);
  return services;
}

}  // namespace sql

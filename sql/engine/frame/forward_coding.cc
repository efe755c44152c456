#include "sql/engine/frame/forward_coding.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <variant>

#include "absl/strings/cord.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "sql/engine/frame/session_sequences.h"
#include "sql/engine/frame/transaction/route.h"
#include "sql/engine/types/value_coding.h"

namespace sql::forward {

namespace proto = ::isochron::sql;

namespace {

using Texts = google::protobuf::RepeatedPtrField<std::string>;

absl::Status MalformedMessage() {
  return absl::DataLossError("a message about a forwarded statement is malformed");
}

absl::StatusOr<Type> DecodeType(const std::string& bytes) {
  storage::Decoder in(bytes);
  Type type = TakeType(&in);
  if (in.failed()) return MalformedMessage();
  return type;
}

absl::StatusOr<std::vector<Type>> DecodeTypes(const Texts& in) {
  std::vector<Type> types;
  for (const std::string& bytes : in) {
    ASSIGN_OR_RETURN(types.emplace_back(), DecodeType(bytes));
  }
  return types;
}

}  // namespace

// --- The session ---

void Encode(const SessionState& session, proto::ForwardedSession* out) {
  out->set_user(session.record.user);
  out->set_role(session.login.role.value());
  out->set_limited(session.login.limited);
  out->set_database(session.record.database);
  out->set_database_id(session.scope.database().value());
  for (const std::string& alias : session.database_aliases) out->add_database_aliases(alias);
  out->set_process_id(session.record.process_id);
  for (auto& [name, value] : session.settings.Export()) {
    proto::ForwardedSession::Setting* const setting = out->add_settings();
    setting->set_name(std::move(name));
    setting->set_value(std::move(value));
  }
  out->set_transaction_start(session.format.now);
  out->set_statement_start(session.request.statement_start);
  if (session.last_commit) out->set_last_commit(session.last_commit->nanoseconds());
  if (session.last_transaction) out->set_last_transaction(EncodeId(*session.last_transaction));
  out->set_query(session.record.query);
  out->set_client_address(session.record.client_address);
}

absl::Status Decode(const proto::ForwardedSession& in, SessionState* guest) {
  Settings::Exported settings;
  for (const auto& setting : in.settings()) settings.emplace_back(setting.name(), setting.value());
  RETURN_IF_ERROR(guest->settings.Import(settings));
  guest->ApplySettings();
  guest->login = {.role = ObjectId(in.role()), .limited = in.limited()};
  guest->record.database = in.database();
  guest->record.process_id = in.process_id();
  guest->record.query = in.query();
  guest->record.client_address = in.client_address();
  guest->format.now = in.transaction_start();
  guest->request = {.statement_start = in.statement_start(), .began = runtime::Now()};
  guest->last_commit.reset();
  if (in.has_last_commit()) guest->last_commit = runtime::Timestamp(in.last_commit());
  guest->last_transaction.reset();
  if (!in.last_transaction().empty()) {
    ASSIGN_OR_RETURN(guest->last_transaction, txn::DecodeTransactionId(in.last_transaction()));
  }
  return absl::OkStatus();
}

void Encode(const SessionState& session, proto::ForwardedDraws* out) {
  for (const auto& [sequence, drawn] : session.sequences.drawn) {
    proto::ForwardedDraws::Current* const current = out->add_current();
    current->set_sequence(sequence.value());
    current->set_value(drawn.value);
  }
  out->set_last_sequence(session.sequences.last.value());
  out->set_rising_clock(session.rising_clock);
  const StepInputs::Record& inputs = session.route->inputs();
  if (!inputs.reads.empty()) return;  // The next attempt draws anew.
  for (const StepInputs::SequenceValue& drawn : inputs.sequence_values) {
    proto::ForwardedDraws::Call* const one = out->add_calls();
    one->set_text(drawn.text);
    one->set_counter(drawn.counter);
    one->set_next_value(drawn.value);
  }
  out->mutable_row_ids()->Add(inputs.row_ids.begin(), inputs.row_ids.end());
}

void Decode(const proto::ForwardedDraws& in, SessionState* session) {
  std::map<TableId, Sequences::Drawn> old = std::exchange(session->sequences.drawn, {});
  for (const auto& current : in.current()) {
    const TableId sequence(current.sequence());
    Sequences::Drawn& drawn = session->sequences.drawn[sequence] = std::move(old[sequence]);
    drawn.elsewhere |= drawn.value != current.value();
    drawn.value = current.value();
  }
  session->sequences.last = TableId(in.last_sequence());
  session->rising_clock = std::max<int64_t>(session->rising_clock, in.rising_clock());
  StepInputs::Record& inputs = session->route->inputs();
  inputs = {};
  for (const auto& call : in.calls()) {
    if (call.has_next_value())
      inputs.sequence_values.push_back({call.text(), call.counter(), call.next_value()});
  }
  inputs.row_ids.assign(in.row_ids().begin(), in.row_ids().end());
}

// --- The statement ---

void Encode(const BoundStatement& statement, proto::ForwardedStatement* out) {
  out->set_text(statement.written != nullptr ? std::string(statement.Text())
                                             : statement.parsed->statement().text);
  out->set_prepared_in_sql(statement.statement != &statement.parsed->statement());
  for (const Type& type : statement.types) AppendType(type, out->add_types());
  out->set_parameters(EncodeRow(statement.parameters));
  if (statement.described == nullptr) return;
  proto::ForwardedStatement::Description* const described = out->mutable_described();
  for (const Type& type : statement.described->parameters)
    AppendType(type, described->add_parameters());
  if (const auto& columns = statement.described->columns)
    Encode(*columns, described->mutable_columns());
}

absl::StatusOr<BoundStatement> Decode(const proto::ForwardedStatement& in,
                                      const ParsedText& parsed) {
  if (parsed.size() != 1) return MalformedMessage();
  BoundStatement statement = BoundStatement::Of(parsed.front());
  if (in.prepared_in_sql()) {
    const auto* const prepare = std::get_if<syntax::Prepare>(&statement.statement->node);
    if (prepare == nullptr) return MalformedMessage();
    statement.statement = prepare->statement.get();
  }
  ASSIGN_OR_RETURN(statement.types, DecodeTypes(in.types()));
  ASSIGN_OR_RETURN(statement.parameters, DecodeRow(in.parameters()));
  if (!in.has_described()) return statement;
  StatementDescription described;
  ASSIGN_OR_RETURN(described.parameters, DecodeTypes(in.described().parameters()));
  if (in.described().has_columns()) {
    ASSIGN_OR_RETURN(described.columns, Decode(in.described().columns()));
  }
  statement.described = std::make_shared<const StatementDescription>(std::move(described));
  return statement;
}

// --- Results ---

void Encode(const std::vector<OutputColumn>& columns, proto::ForwardedColumns* out) {
  for (const OutputColumn& column : columns) {
    proto::ForwardedColumns::Column* const one = out->add_columns();
    one->set_name(column.name);
    AppendType(column.type, one->mutable_type());
    one->set_table(column.table.value());
    one->set_number(column.column_number);
  }
}

absl::StatusOr<std::vector<OutputColumn>> Decode(const proto::ForwardedColumns& in) {
  std::vector<OutputColumn> columns;
  for (const auto& column : in.columns()) {
    ASSIGN_OR_RETURN(Type type, DecodeType(column.type()));
    columns.push_back({column.name(), std::move(type), TableId(column.table()), column.number()});
  }
  return columns;
}

std::string EncodeRow(const Row& row) {
  std::string out;
  storage::AppendVarint(row.size(), &out);
  for (const Datum& value : row) AppendDatum(value, &out);
  return out;
}

absl::StatusOr<Row> DecodeRow(const std::string& in) {
  storage::Decoder values(in);
  Row row;
  for (uint64_t left = values.TakeVarint(); left > 0; --left) {
    ASSIGN_OR_RETURN(row.emplace_back(), TakeDatum(&values));
  }
  if (values.failed()) return MalformedMessage();
  return row;
}

std::string EncodeId(const txn::TransactionId& id) {
  std::string out;
  txn::AppendTransactionId(id, &out);
  return out;
}

void Encode(const absl::Status& error, proto::ForwardedStatus* out) {
  out->set_code(static_cast<int32_t>(error.code()));
  out->set_message(std::string(error.message()));
  // Abseil visits the payloads in an order that depends on an address.
  std::map<std::string, std::string> payloads;
  error.ForEachPayload([&payloads](absl::string_view name, const absl::Cord& value) {
    payloads.emplace(name, value);
  });
  for (auto& [name, value] : payloads) {
    proto::ForwardedStatus::Payload* const payload = out->add_payloads();
    payload->set_name(name);
    payload->set_value(std::move(value));
  }
}

absl::Status Decode(const proto::ForwardedStatus& in) {
  absl::Status error(static_cast<absl::StatusCode>(in.code()), in.message());
  for (const auto& payload : in.payloads())
    error.SetPayload(payload.name(), absl::Cord(payload.value()));
  return error;
}

void Encode(const ErrorReport& notice, Reply::Notice* out) {
  Encode(RaisedError(notice), out->mutable_report());
  out->set_severity(notice.severity);
}

ErrorReport Decode(const Reply::Notice& in) {
  ErrorReport notice = ReportOf(Decode(in.report()));
  notice.severity = in.severity();
  return notice;
}

void Encode(const txn::TimelineStep& step, Reply::Step* out) {
  out->set_kind(static_cast<uint32_t>(step.kind));
  out->set_begin(step.begin.count());
  out->set_length(step.length.count());
  out->set_group(step.group.value());
  out->set_detail(step.detail);
  out->set_leader(step.leader.value());
}

txn::TimelineStep Decode(const Reply::Step& in) {
  return {.kind = static_cast<txn::TimelineStep::Kind>(in.kind()),
          .begin = runtime::Duration(in.begin()),
          .length = runtime::Duration(in.length()),
          .group = storage::GroupId(in.group()),
          .detail = in.detail(),
          .leader = runtime::NodeId(in.leader())};
}

}  // namespace sql::forward

// The plugin pgoutput, as PostgreSQL's manual describes it in "Logical Replication Message
// Formats".
#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/views/catalog_rows.h"
#include "sql/services/changes/lsn.h"
#include "sql/services/changes/output_plugin.h"
#include "sql/services/changes/stream_messages.h"

namespace sql::changes {
namespace {

bool LacksBinaryFormInPostgresql(const Type& type) { return type.id == TypeId::kQueryInt; }

class Pgoutput final : public OutputPlugin {
 public:
  explicit Pgoutput(const SessionFacts* session) : session_(*session) {}

  absl::Status Configure(NamedOptions* options) override {
    const std::string version = options->Take("proto_version").value_or("0");
    if (version != "1" && version != "2" && version != "3") {
      return SqlError(sqlstate::kFeatureNotSupported,
                      absl::StrCat("client sent proto_version=", version,
                                   " but we only support protocols 1 to 3"));
    }
    ASSIGN_OR_RETURN(binary_values_, options->TakeBoolean("binary"));
    // The option "streaming" allows the changes of open transactions, but does not demand them.
    RETURN_IF_ERROR(options->TakeBoolean("streaming").status());
    ASSIGN_OR_RETURN(sends_messages_, options->TakeBoolean("messages"));
    ASSIGN_OR_RETURN(const bool two_phase, options->TakeBoolean("two_phase"));
    return two_phase ? NotSupported("two_phase") : absl::OkStatus();
  }
  bool is_binary() const override { return true; }
  bool needs_publications() const override { return true; }
  bool sends_messages() const override { return sends_messages_; }

  std::vector<std::string> Describe(const PublishedTable& table) override {
    const Table& shown = *table.shown;
    const auto identity =
        table.full_identity ? Replication::Identity::kFull : shown.replication.identity;
    std::string relation = "R" + BigEndian<4>(OidOf(shown)) + shown.schema + '\0' + shown.name +
                           '\0' + BigEndian<1>(identity) + BigEndian<2>(table.fields.size());
    std::vector<std::string> messages;
    for (const PublishedTable::Field& field : table.fields) {
      const Type& type = field.column->type;
      relation += BigEndian<1>(field.is_key) + field.column->name + '\0' +
                  BigEndian<4>(OidOf(type)) +
                  BigEndian<4>(type.definition || IsVector(type) ? -1 : type.modifier);
      if (OidOf(type) < kFirstDescribedType) continue;
      const Type base = IsDomain(type) ? BaseTypeOf(type) : type;
      messages.push_back("Y" + BigEndian<4>(OidOf(type)) +
                         (base.definition ? base.definition->schema : "") + '\0' +
                         InternalNameOf(base) + '\0');
    }
    messages.push_back(std::move(relation));
    if (described_[shown.id] == messages) return {};
    return described_[shown.id] = std::move(messages);
  }

  std::string Begin(const CommittedTransaction& transaction) override {
    const runtime::Timestamp at = transaction.timestamp;
    return "B" + BigEndian<8>(LsnOfCommit(at)) + BigEndian<8>(ToTimestamptz(at)) +
           BigEndian<4>(XidOf(at));
  }

  std::string Truncate(const CommittedTransaction& transaction) override {
    constexpr int kCascade = 1;
    constexpr int kRestartIdentity = 2;
    std::string tables;
    bool restarts = true;
    bool cascades = true;
    for (const PublishedTable* table : transaction.truncated) {
      tables += BigEndian<4>(OidOf(*table->shown));
      restarts &= table->shown->replication.restarted_identity;
      cascades &= table->shown->replication.cascaded;
    }
    return "T" + BigEndian<4>(transaction.truncated.size()) +
           BigEndian<1>((cascades ? kCascade : 0) | (restarts ? kRestartIdentity : 0)) + tables;
  }

  absl::StatusOr<std::string> Change(const RowChange& change) override {
    const PublishedTable& table = *change.table;
    std::string message = !change.before ? "I" : change.after ? "U" : "D";
    message += BigEndian<4>(OidOf(*table.shown));
    if (change.NeedsOldKey()) {
      AppendTuple(table.full_identity ? 'O' : 'K', table, *change.before, &message);
    }
    if (change.after) AppendTuple('N', table, *change.after, &message);
    return message;
  }

  std::string Message(const LogicalMessage& message, runtime::Timestamp /*committed*/,
                      Lsn position) override {
    return "M" + BigEndian<1>(message.transactional) + BigEndian<8>(position) + message.prefix +
           '\0' + BigEndian<4>(message.content.size()) + message.content;
  }

  std::string Commit(const CommittedTransaction& transaction) override {
    const runtime::Timestamp at = transaction.timestamp;
    return "C" + BigEndian<1>(0) + BigEndian<8>(LsnOfCommit(at)) + BigEndian<8>(LsnAfter(at)) +
           BigEndian<8>(ToTimestamptz(at));
  }

 private:
  // Clients know the types with lower OIDs.
  static constexpr uint32_t kFirstDescribedType = 10'000;

  void AppendTuple(char kind, const PublishedTable& table, const Row& row, std::string* out) const {
    *out += kind + BigEndian<2>(table.fields.size());
    for (const PublishedTable::Field& field : table.fields) {
      const Datum& value = row[field.position];
      if (value.is_null() || (kind == 'K' && !field.is_key)) {
        out->push_back('n');
        continue;
      }
      const Type& type = field.column->type;
      const bool binary = binary_values_ && !AnyNestedType(type, LacksBinaryFormInPostgresql);
      const std::string bytes =
          binary ? ToBinary(type, value) : ToText(type, value, session_.format());
      absl::StrAppend(out, binary ? "b" : "t", BigEndian<4>(bytes.size()), bytes);
    }
  }

  const SessionFacts& session_;
  bool binary_values_ = false;
  bool sends_messages_ = false;
  std::map<TableId, std::vector<std::string>> described_;
};

}  // namespace

std::unique_ptr<OutputPlugin> MakePgoutput(const SessionFacts* session) {
  return std::make_unique<Pgoutput>(session);
}

}  // namespace sql::changes

// The plugin test_decoding: lines for people to read. It is the default of pg_recvlogical.
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/services/changes/lsn.h"
#include "sql/services/changes/output_plugin.h"

namespace sql::changes {
namespace {

class TestDecoding final : public OutputPlugin {
 public:
  explicit TestDecoding(const SessionFacts* session) : session_(*session) {}

  absl::Status Configure(NamedOptions* options) override {
    ASSIGN_OR_RETURN(with_xids_, options->TakeBoolean("include-xids", true));
    ASSIGN_OR_RETURN(with_time_, options->TakeBoolean("include-timestamp"));
    return options->TakeBoolean("skip-empty-xacts").status();  // No stream has any.
  }

  std::string Begin(const CommittedTransaction& transaction) override {
    return "BEGIN" + XidText(transaction);
  }

  std::string Truncate(const CommittedTransaction& transaction) override {
    std::vector<std::string> names;
    bool restarts = true;
    bool cascades = true;
    for (const PublishedTable* table : transaction.truncated) {
      names.push_back(NameOf(*table));
      restarts &= table->shown->replication.restarted_identity;
      cascades &= table->shown->replication.cascaded;
    }
    return absl::StrCat("table ", absl::StrJoin(names, ", "),
                        ": TRUNCATE:", restarts ? " restart_seqs" : "", cascades ? " cascade" : "",
                        restarts || cascades ? "" : " (no-flags)");
  }

  absl::StatusOr<std::string> Change(const RowChange& change) override {
    const PublishedTable& table = *change.table;
    std::string line = "table " + NameOf(table);
    if (!change.after) return line + ": DELETE:" + TupleText(table, *change.before, true);
    line += change.before ? ": UPDATE:" : ": INSERT:";
    if (change.NeedsOldKey()) {
      absl::StrAppend(&line, " old-key:", TupleText(table, *change.before, true), " new-tuple:");
    }
    return line + TupleText(table, *change.after, false);
  }

  std::string Message(const LogicalMessage& message, runtime::Timestamp /*committed*/,
                      Lsn /*position*/) override {
    // The line must be a valid text.
    const std::string& content = message.content;
    return absl::StrCat(
        "message: transactional: ", message.transactional ? 1 : 0, " prefix: ", message.prefix,
        ", sz: ", content.size(),
        " content:", CheckText(content).ok() ? content : "\\x" + absl::BytesToHexString(content));
  }

  std::string Commit(const CommittedTransaction& transaction) override {
    return "COMMIT" + XidText(transaction) +
           (with_time_ ? " (at " + ExactText(transaction.timestamp) + ")" : "");
  }

 private:
  static std::string NameOf(const PublishedTable& table) {
    return QuoteIdentifier(table.shown->schema) + "." + QuoteIdentifier(table.shown->name);
  }

  std::string XidText(const CommittedTransaction& transaction) const {
    return with_xids_ ? absl::StrCat(" ", XidOf(transaction.timestamp)) : "";
  }

  std::string ValueText(const Type& type, const Datum& value) const {
    if (value.is_null()) return "null";
    if (type == kBooleanType) return value.boolean() ? "true" : "false";
    std::string text = ToText(type, value, session_.format());
    if (!type.array && CategoryOf(type) == TypeCategory::kNumber) return text;
    return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "''"}}), "'");
  }

  std::string TupleText(const PublishedTable& table, const Row& row, bool only_key) const {
    std::string text;
    for (const PublishedTable::Field& field : table.fields) {
      const Datum& value = row[field.position];
      if (only_key && (!field.is_key || value.is_null())) continue;
      absl::StrAppend(&text, " ", QuoteIdentifier(field.column->name), "[",
                      KindName(field.column->type), "]:", ValueText(field.column->type, value));
    }
    return text;
  }

  const SessionFacts& session_;
  bool with_xids_ = true;
  bool with_time_ = false;
};

}  // namespace

std::unique_ptr<OutputPlugin> MakeTestDecoding(const SessionFacts* session) {
  return std::make_unique<TestDecoding>(session);
}

}  // namespace sql::changes

// The plugin json: one JSON object for each message. Values are as to_json() writes them.
#include <algorithm>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/types/json/json_text.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/services/changes/lsn.h"
#include "sql/services/changes/output_plugin.h"

namespace sql::changes {
namespace {

class JsonOutput final : public OutputPlugin {
 public:
  explicit JsonOutput(const SessionFacts* session) : session_(session) {}

  std::string Begin(const CommittedTransaction& transaction) override {
    transaction_ = ExactText(transaction.timestamp);
    return Start("begin") + "}";
  }

  std::string Truncate(const CommittedTransaction& transaction) override {
    const auto append = [](std::string* out, const PublishedTable* table) {
      absl::StrAppend(out, "{", NameOf(*table), "}");
    };
    return absl::StrCat(Start("truncate"), R"(,"tables":[)",
                        absl::StrJoin(transaction.truncated, ",", append), "]}");
  }

  absl::StatusOr<std::string> Change(const RowChange& change) override {
    std::string line = Start(!change.before ? "insert" : change.after ? "update" : "delete");
    absl::StrAppend(&line, ",", NameOf(*change.table));
    if (change.before) RETURN_IF_ERROR(AppendRow("old", *change.table, *change.before, &line));
    if (change.after) RETURN_IF_ERROR(AppendRow("new", *change.table, *change.after, &line));
    // A value of the type json keeps the line breaks between its tokens.
    std::ranges::replace_if(line, [](char c) { return c == '\n' || c == '\r'; }, ' ');
    return line + "}";
  }

  std::string Message(const LogicalMessage& message, runtime::Timestamp committed,
                      Lsn position) override {
    transaction_ = ExactText(committed);
    std::string line = absl::StrCat(Start("message"), R"(,"transactional":)",
                                    message.transactional ? "true" : "false", R"(,"prefix":)");
    AppendJsonString(message.prefix, &line);
    if (CheckText(message.content).ok()) {
      line += R"(,"content":)";
      AppendJsonString(message.content, &line);
    } else {
      absl::StrAppend(&line, R"(,"hex":")", absl::BytesToHexString(message.content), "\"");
    }
    if (!message.transactional) absl::StrAppend(&line, R"(,"lsn":")", LsnText(position), "\"");
    return line + "}";
  }

  std::string Commit(const CommittedTransaction& transaction) override {
    return absl::StrCat(Start("commit"), R"(,"lsn":")", LsnText(transaction.timestamp), "\"}");
  }

 private:
  std::string Start(const char* action) const {
    return absl::StrCat(R"({"action":")", action, R"(","transaction":")", transaction_, "\"");
  }

  static std::string NameOf(const PublishedTable& table) {
    std::string members = R"("schema":)";
    AppendJsonString(table.shown->schema, &members);
    members += R"(,"table":)";
    AppendJsonString(table.shown->name, &members);
    return members;
  }

  absl::Status AppendRow(const char* name, const PublishedTable& table, const Row& row,
                         std::string* out) const {
    absl::StrAppend(out, ",\"", name, "\":{");
    for (const PublishedTable::Field& field : table.fields) {
      if (&field != table.fields.data()) out->push_back(',');
      AppendJsonString(field.column->name, out);
      const Datum* const value = &row[field.position];
      const Function& to_json = *JsonFunction(field.column->type);
      Datum json("null");
      if (!value->is_null()) {
        RETURN_IF_ERROR(
            to_json.plain()(to_json, Arguments({&value, 1}), {.session = session_}, &json));
      }
      absl::StrAppend(out, ":", json.text());
    }
    out->push_back('}');
    return absl::OkStatus();
  }

  const SessionFacts* const session_;
  std::string transaction_;
};

}  // namespace

std::unique_ptr<OutputPlugin> MakeJsonOutput(const SessionFacts* session) {
  return std::make_unique<JsonOutput>(session);
}

}  // namespace sql::changes

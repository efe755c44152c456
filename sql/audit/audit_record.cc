#include "sql/audit/audit_record.h"

#include <array>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "runtime/json_text.h"
#include "sql/syntax/lexeme.h"
#include "sql/syntax/secret_text.h"
#include "sql/types/text/utf8.h"
#include "storage/coding.h"
#include "txn/kernel/stamp.h"

namespace sql {
namespace {

constexpr size_t kAuditedStatementBytesMax = 16 << 10;
constexpr size_t kAuditedDetailBytesMax = 1024;
constexpr size_t kAuditedNameBytesMax = 128;
constexpr size_t kAuditedObjectsMax = 100;

// In their stored order.
constexpr std::array kAuditTexts = {&AuditRecord::source,         &AuditRecord::event,
                                    &AuditRecord::command,        &AuditRecord::statement,
                                    &AuditRecord::detail,         &AuditRecord::user,
                                    &AuditRecord::role,           &AuditRecord::database,
                                    &AuditRecord::client_address, &AuditRecord::application_name};

// The result is UTF-8, whatever a client has sent.
void CutAuditText(size_t bytes_max, std::string* text) {
  if (text->size() > bytes_max) {
    while (bytes_max > 0 && ((*text)[bytes_max] & 0xc0) == 0x80) --bytes_max;
    text->replace(bytes_max, std::string::npos, " ...");
  }
  if (CheckText(*text).ok()) return;
  for (char& byte : *text) {
    if (byte == '\0' || (byte & 0x80) != 0) byte = '?';
  }
}

bool HoldsSecret(const std::string& text) { return syntax::BytesBeforeSecret(text) < text.size(); }

// Leaves one space for each run of blanks and comments. It stops soon after the limit.
std::string WithoutPadding(std::string_view text) {
  std::string kept;
  while (!text.empty() && kept.size() <= kAuditedStatementBytesMax) {
    const syntax::Lexeme lexeme = syntax::FirstLexeme(text, {});
    text.remove_prefix(lexeme.text.size());
    if (lexeme.kind != syntax::Lexeme::Kind::kBlank) {
      kept.append(lexeme.text);
    } else if (!kept.empty() && kept.back() != ' ' && !text.empty()) {
      kept += ' ';
    }
  }
  return text.empty() ? kept : kept + " ...";
}

// Hides all constants from the first secret on, because a routine may pass any of them along. The
// other words stay, so that the SUPERUSER behind a password is recorded.
std::string WithSecretsMasked(const std::string& text) {
  using enum syntax::Lexeme::Kind;
  const size_t harmless = syntax::BytesBeforeSecret(text);
  std::string kept;
  syntax::Lexeme last;
  for (size_t at = 0; at < text.size();) {
    const syntax::Lexeme lexeme = syntax::FirstLexeme(std::string_view(text).substr(at), last);
    const size_t begin = std::exchange(at, at + lexeme.text.size());
    if (at <= harmless || (lexeme.kind != kString && lexeme.kind != kNumber)) {
      kept.append(lexeme.text);
    } else {
      kept += begin < harmless ? text.substr(begin, harmless - begin) + " ..." : "...";
    }
    // SET also takes a name as the value, so the rest of that statement goes.
    if (at > harmless && (lexeme.text == "=" || lexeme.IsWord("to")) && last.kind != kString &&
        HoldsSecret("backup." + std::string(last.text) + "=")) {
      kept += " ...";
      while (at < text.size() && text[at] != ';')
        at += syntax::FirstLexeme(std::string_view(text).substr(at), {}).text.size();
    }
    if (lexeme.kind != kBlank) last = lexeme;
  }
  return kept;
}

std::string AuditTimeText(const char* format, runtime::Timestamp time) {
  return absl::FormatTime(format, absl::FromUnixNanos(time.nanoseconds()), absl::UTCTimeZone());
}

}  // namespace

std::string AuditRecord::id() const { return absl::StrCat(source, "/", number); }

void AuditRecord::Trim() {
  // A client must not be able to hide its statement behind a comment.
  if (statement.size() > kAuditedStatementBytesMax || HoldsSecret(statement))
    statement = WithSecretsMasked(WithoutPadding(statement));
  detail = syntax::WithoutSecrets(detail);
  CutAuditText(kAuditedStatementBytesMax, &statement);
  CutAuditText(kAuditedDetailBytesMax, &detail);
  for (std::string* const name : {&user, &role, &database, &client_address, &application_name})
    CutAuditText(kAuditedNameBytesMax, name);
  if (const size_t all = objects.size(); all > kAuditedObjectsMax) {
    objects.resize(kAuditedObjectsMax);
    objects.push_back(absl::StrCat("and ", all - kAuditedObjectsMax, " more"));
  }
}

std::string EncodeAuditRecord(const AuditRecord& record) {
  std::string value(txn::kPendingStamp);
  storage::AppendVarint(record.of_change ? 1 : 0, &value);
  storage::AppendVarint(record.number, &value);
  storage::AppendFixed32(record.node, &value);
  storage::AppendFixed32(static_cast<uint32_t>(record.process_id), &value);
  for (const auto text : kAuditTexts) storage::AppendBytes(record.*text, &value);
  storage::AppendVarint(record.objects.size(), &value);
  for (const std::string& object : record.objects) storage::AppendBytes(object, &value);
  return value;
}

absl::StatusOr<AuditRecord> DecodeAuditRecord(absl::string_view value) {
  storage::Decoder in(value);
  const bool stamped = in.TakeByte() == txn::kStampTag;
  AuditRecord record;
  record.time = runtime::Timestamp(static_cast<int64_t>(in.TakeFixed64()));
  record.of_change = in.TakeVarint() == 1;
  record.number = in.TakeVarint();
  record.node = in.TakeFixed32();
  record.process_id = static_cast<int32_t>(in.TakeFixed32());
  for (const auto text : kAuditTexts) record.*text = std::string(in.TakeBytes());
  for (uint64_t left = in.TakeVarint(); left > 0 && !in.failed(); --left)
    record.objects.emplace_back(in.TakeBytes());
  // A later release may append fields.
  if (!stamped || in.failed()) return absl::DataLossError("a record of the audit trail is damaged");
  return record;
}

std::string AuditLine(const AuditRecord& record) {
  nlohmann::ordered_json line;
  const auto add = [&line](const char* name, const std::string& text) {
    if (!text.empty()) line[name] = text;
  };
  add("time", AuditTimeText("%Y-%m-%dT%H:%M:%E6SZ", record.time));
  add("event", record.event);
  add("user_name", record.user);
  add("role_name", record.role);
  add("database", record.database);
  add("client_address", record.client_address);
  add("application_name", record.application_name);
  line["node"] = record.node;
  if (record.process_id != 0) line["pid"] = record.process_id;
  add("command", record.command);
  if (!record.objects.empty()) line["objects"] = record.objects;
  add("statement", record.statement);
  add("detail", record.detail);
  if (record.of_change)
    add("commit_timestamp", AuditTimeText("%Y-%m-%d %H:%M:%E9S+00", record.time));
  add("id", record.id());
  return runtime::JsonText(line);
}

}  // namespace sql

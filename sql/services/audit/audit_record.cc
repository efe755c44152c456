#include "sql/services/audit/audit_record.h"

#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "runtime/base/json_text.h"
#include "sql/engine/session/recorded_text.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "storage/coding.h"
#include "txn/kernel/stamp.h"

namespace sql {
namespace {

constexpr size_t kAuditedDetailBytesMax = 1024;
constexpr size_t kAuditedNameBytesMax = 128;
constexpr size_t kAuditedObjectsMax = 100;

// In their stored order.
constexpr std::array kAuditTexts = {&AuditRecord::source,         &AuditRecord::event,
                                    &AuditRecord::command,        &AuditRecord::statement,
                                    &AuditRecord::detail,         &AuditRecord::user,
                                    &AuditRecord::role,           &AuditRecord::database,
                                    &AuditRecord::client_address, &AuditRecord::application_name};

std::string AuditTimeText(const char* format, runtime::Timestamp time) {
  return absl::FormatTime(format, absl::FromUnixNanos(time.nanoseconds()), absl::UTCTimeZone());
}

}  // namespace

std::string AuditRecord::id() const { return absl::StrCat(source, "/", number); }

void AuditRecord::Trim() {
  statement = RecordedStatement(std::move(statement));
  detail = syntax::WithoutSecrets(detail);
  CutRecordedText(kAuditedDetailBytesMax, &detail);
  for (std::string* const name : {&user, &role, &database, &client_address, &application_name})
    CutRecordedText(kAuditedNameBytesMax, name);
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

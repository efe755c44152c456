#include "sql/engine/exec/stream_events.h"

#include <cstddef>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/rows/column_coding.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/time/calendar.h"
#include "storage/coding.h"
#include "storage/key_encoding.h"

namespace sql {
namespace {

// Locks and the store's index hold whole keys, so a long event is cut.
constexpr size_t kEventPieceBytes = 4 << 10;

// These numbers are stored.
enum EventKind : uint8_t { kPassingRowEvent = 1, kMessageEvent = 2 };
enum PassingValue : uint8_t { kNullValue = 0, kTextValue = 1, kCommitTimeValue = 2 };

storage::Key EventPrefix(ObjectId owner) { return IndexPrefix(owner, IndexId(0)) + "e"; }

// Returns the microseconds since 2000, as a stamp in a row shows them.
Datum StampOfCommit(runtime::Timestamp committed) {
  return Datum(committed.nanoseconds() / 1000 - kUnixEpochSeconds * 1'000'000);
}

}  // namespace

std::string EncodePassingValues(const Table& table, const Row& row) {
  std::string bytes;
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const Column& column = table.columns[i];
    storage::AppendVarint(column.id.value(), &bytes);
    if (row[i].is_null()) {
      storage::AppendVarint(kNullValue, &bytes);
    } else if (IsPendingCommitTimestamp(column.type, row[i])) {
      storage::AppendVarint(kCommitTimeValue, &bytes);
    } else {
      storage::AppendVarint(kTextValue, &bytes);
      storage::AppendBytes(ToText(column.type, row[i], {}), &bytes);
    }
  }
  return bytes;
}

absl::StatusOr<PassingTexts> DecodePassingTexts(absl::string_view values,
                                                runtime::Timestamp committed) {
  PassingTexts texts;
  storage::Decoder in(values);
  while (!in.at_end()) {
    std::optional<std::string>& text = texts[ColumnId(static_cast<uint32_t>(in.TakeVarint()))];
    const uint64_t form = in.TakeVarint();
    if (form == kTextValue) text = std::string(in.TakeBytes());
    if (form == kCommitTimeValue)
      text = ToText({TypeId::kTimestamptz}, StampOfCommit(committed), {});
  }
  RETURN_IF_ERROR(in.Finish("the values of a passing row"));
  return texts;
}

absl::StatusOr<Row> DecodePassingValues(const Table& table, absl::string_view values,
                                        runtime::Timestamp committed) {
  ASSIGN_OR_RETURN(const PassingTexts texts, DecodePassingTexts(values, committed));
  Row row;
  row.reserve(table.columns.size());
  for (const Column& column : table.columns) {
    const auto text = texts.find(column.id);
    absl::StatusOr<Datum> value = text == texts.end() ? column.missing : Datum();
    if (text != texts.end() && text->second) value = FromText(column.type, *text->second, {});
    // The other errors, such as a cancellation, do not depend on the value.
    if (!value.ok() && !ReportOf(value.status()).sqlstate.starts_with("22")) return value.status();
    row.push_back(std::move(value).value_or(Datum()));
  }
  return row;
}

std::string EncodeEvent(const StreamEvent& event) {
  std::string bytes;
  if (const auto* const message = std::get_if<LogicalMessage>(&event)) {
    storage::AppendVarint(kMessageEvent, &bytes);
    storage::AppendVarint(message->transactional ? 1 : 0, &bytes);
    storage::AppendBytes(message->prefix, &bytes);
    storage::AppendBytes(message->content, &bytes);
    return bytes;
  }
  const auto& row = std::get<PassingRow>(event);
  storage::AppendVarint(kPassingRowEvent, &bytes);
  storage::AppendVarint(row.refilled ? 1 : 0, &bytes);
  storage::AppendBytes(row.key, &bytes);
  storage::AppendBytes(row.values, &bytes);
  storage::AppendVarint(row.table.value(), &bytes);
  return bytes;
}

absl::StatusOr<StreamEvent> DecodeEvent(absl::string_view bytes) {
  storage::Decoder in(bytes);
  const uint64_t kind = in.TakeVarint();
  const bool flag = in.TakeVarint() != 0;
  std::string first(in.TakeBytes());
  std::string second(in.TakeBytes());
  const TableId table(kind == kPassingRowEvent ? in.TakeVarint() : 0);
  RETURN_IF_ERROR(in.Finish("an event of the change stream"));
  if (kind == kMessageEvent) return LogicalMessage{flag, std::move(first), std::move(second)};
  if (kind == kPassingRowEvent) return PassingRow{table, std::move(first), flag, std::move(second)};
  return absl::DataLossError("an event of the change stream has an unknown kind");
}

storage::KeyRange EventsOf(ObjectId owner) { return storage::PrefixRange(EventPrefix(owner)); }

absl::Status WriteEvent(ObjectId owner, const txn::TransactionId& transaction, uint64_t number,
                        const StreamEvent& event,
                        absl::FunctionRef<absl::Status(storage::Key)> remove) {
  std::string id;
  txn::AppendTransactionId(transaction, &id);
  const storage::Key head = storage::KeyBuilder(EventPrefix(owner))
                                .AppendText(id, {})
                                .AppendInt64(static_cast<int64_t>(number), {})
                                .Take();
  const std::string bytes = EncodeEvent(event);
  for (size_t start = 0; start < bytes.size(); start += kEventPieceBytes) {
    const auto piece = static_cast<int64_t>(start / kEventPieceBytes);
    RETURN_IF_ERROR(remove(absl::StrCat(storage::KeyBuilder(head).AppendInt64(piece, {}).Take(),
                                        absl::ClippedSubstr(bytes, start, kEventPieceBytes))));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<EventPiece>> PieceOfMark(absl::string_view key) {
  const storage::Key prefix = EventPrefix(TableOfKey(key));
  if (!absl::StartsWith(key, prefix)) return std::nullopt;
  key.remove_prefix(prefix.size());
  storage::KeyReader reader(key);
  RETURN_IF_ERROR(reader.ReadText({}).status());
  RETURN_IF_ERROR(reader.ReadInt64({}).status());
  std::string name(key.substr(0, key.size() - reader.rest().size()));
  ASSIGN_OR_RETURN(const std::optional<int64_t> number, reader.ReadInt64({}));
  return EventPiece{std::move(name), number.value_or(0), std::string(reader.rest())};
}

}  // namespace sql

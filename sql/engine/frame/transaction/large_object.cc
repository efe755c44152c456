#include "sql/engine/frame/transaction/large_object.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"
#include "storage/coding.h"
#include "storage/key_encoding.h"
#include "txn/gateway/snapshots/range_reader.h"
#include "txn/kernel/stamp.h"

namespace sql {

using runtime::Task;

namespace {

constexpr IndexId kObjectHeaders(1), kObjectPages(2);
constexpr int64_t kObjectPageBytes = 8192;

// Decodes the number that follows `skipped` others after the prefix of a header or a page.
absl::StatusOr<int64_t> NumberInObjectKey(absl::string_view key, int skipped) {
  storage::KeyReader reader(absl::ClippedSubstr(key, IndexPrefix(TableId(0), kObjectPages).size()));
  for (; skipped > 0; --skipped) RETURN_IF_ERROR(reader.ReadInt64({}).status());
  ASSIGN_OR_RETURN(const std::optional<int64_t> number, reader.ReadInt64({}));
  if (!number) return absl::DataLossError("the key of a large object is malformed");
  return *number;
}

}  // namespace

txn::Key LargeObject::HeaderKey() const {
  return storage::KeyBuilder(IndexPrefix(database_, kObjectHeaders)).AppendInt64(oid_, {}).Take();
}

txn::Key LargeObject::PageKey(int64_t offset) const {
  storage::KeyBuilder key(IndexPrefix(database_, kObjectPages));
  return key.AppendInt64(oid_, {}).AppendInt64(offset / kObjectPageBytes, {}).Take();
}

absl::Status LargeObject::PutHeader(const Header& header) const {
  std::string value;
  storage::AppendVarint(static_cast<uint64_t>(header.size), &value);
  if (!header.head.empty()) storage::AppendBytes(header.head, &value);
  return rows_.Put(HeaderKey(), std::move(value));
}

absl::StatusOr<LargeObject::Header> LargeObject::DecodeHeader(absl::string_view value) {
  storage::Decoder record(value);
  Header header{.size = static_cast<int64_t>(record.TakeVarint())};
  if (!record.rest().empty()) header.head = std::string(record.TakeBytes());
  RETURN_IF_ERROR(record.Finish("the header of a large object"));
  return header;
}

absl::StatusOr<Object> LargeObject::HeadIn(const Header& header) const {
  if (header.head.empty()) {
    return Object{.id = IdOfLargeObject(database_, static_cast<uint32_t>(oid_)),
                  .schema = "",
                  .name = absl::StrCat(oid_),
                  .kind = Object::Kind::kLargeObject,
                  .database = database_};
  }
  ASSIGN_OR_RETURN(const std::shared_ptr<Object> head, DecodeObject(header.head));
  return *head;
}

absl::Status LargeObject::CheckOffset(int64_t offset) {
  if (offset >= 0 && offset <= kBytesMax) return absl::OkStatus();
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("invalid large object seek target: ", offset));
}

Task<absl::Status> LargeObject::List(RowAccess* rows, TableId database,
                                     std::function<void(const Object&)> visit) {
  txn::RangeReader headers(rows,
                           {.range = storage::PrefixRange(IndexPrefix(database, kObjectHeaders))},
                           RowLock::kShared);
  while (!headers.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> found, co_await headers.Next());
    for (const txn::ScannedRow& row : found) {
      CO_ASSIGN_OR_RETURN(const int64_t oid, NumberInObjectKey(row.key, 0));
      CO_ASSIGN_OR_RETURN(const Header header, DecodeHeader(row.value));
      CO_ASSIGN_OR_RETURN(const Object head, LargeObject(rows, database, oid).HeadIn(header));
      visit(head);
    }
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<bool>> LargeObject::Create(ObjectId owner) const {
  CO_ASSIGN_OR_RETURN(const txn::Values header,
                      co_await rows_.Get({HeaderKey()}, RowLock::kExclusive));
  if (header.front()) co_return false;
  CO_ASSIGN_OR_RETURN(Object head, HeadIn(Header()));
  head.owner.id = owner;
  CO_RETURN_IF_ERROR(PutHeader({.head = owner != ObjectId() ? EncodeObject(head) : ""}));
  co_return true;
}

Task<absl::StatusOr<LargeObject::Header>> LargeObject::ReadHeader(RowLock lock) const {
  CO_ASSIGN_OR_RETURN(const txn::Values header, co_await rows_.Get({HeaderKey()}, lock));
  if (header.front()) co_return DecodeHeader(*header.front());
  co_return SqlError(sqlstate::kUndefinedObject,
                     absl::StrCat("large object ", oid_, " does not exist"));
}

Task<absl::StatusOr<int64_t>> LargeObject::Size() const {
  CO_ASSIGN_OR_RETURN(const Header header, co_await ReadHeader(RowLock::kShared));
  co_return header.size;
}

Task<absl::StatusOr<Object>> LargeObject::Head(RowLock lock) const {
  CO_ASSIGN_OR_RETURN(const Header header, co_await ReadHeader(lock));
  co_return HeadIn(header);
}

Task<absl::Status> LargeObject::SetHead(const Object* head) const {
  CO_ASSIGN_OR_RETURN(const Header header, co_await ReadHeader(RowLock::kExclusive));
  co_return PutHeader({header.size, EncodeObject(*head)});
}

Task<absl::StatusOr<std::string>> LargeObject::Read(int64_t offset, int64_t length) const {
  CO_ASSIGN_OR_RETURN(const int64_t size, co_await Size());
  CO_RETURN_IF_ERROR(CheckOffset(offset));
  const int64_t end = std::min(size, offset + length);
  if (end <= offset) co_return std::string();
  CO_RETURN_IF_ERROR(CheckValueBytes(static_cast<size_t>(end - offset)));
  std::string bytes(static_cast<size_t>(end - offset), '\0');
  txn::RangeReader pages(&rows_, {.range = {PageKey(offset), storage::KeyAfter(PageKey(end - 1))}},
                         RowLock::kShared);
  while (!pages.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> found, co_await pages.Next());
    for (const txn::ScannedRow& page : found) {
      CO_ASSIGN_OR_RETURN(const int64_t number, NumberInObjectKey(page.key, 1));
      const int64_t start = number * kObjectPageBytes;
      const int64_t from = std::max(start, offset);
      const int64_t to = std::min<int64_t>(start + std::ssize(page.value), end);
      if (from < to)
        std::copy_n(page.value.begin() + (from - start), to - from,
                    bytes.begin() + (from - offset));
    }
  }
  co_return bytes;
}

Task<absl::Status> LargeObject::Write(int64_t offset, std::string bytes) const {
  CO_ASSIGN_OR_RETURN(const Header header, co_await ReadHeader(RowLock::kExclusive));
  CO_RETURN_IF_ERROR(CheckOffset(offset));
  const int64_t end = offset + std::ssize(bytes);
  CO_RETURN_IF_ERROR(CheckOffset(end));
  for (int64_t at = offset; at < end;) {
    const int64_t within = at % kObjectPageBytes;
    const int64_t count = std::min(kObjectPageBytes - within, end - at);
    std::string page;
    if (count < kObjectPageBytes && at - within < header.size) {
      CO_ASSIGN_OR_RETURN(const txn::Values old,
                          co_await rows_.Get({PageKey(at)}, RowLock::kExclusive));
      page = old.front().value_or("");
    }
    page.resize(std::max(page.size(), static_cast<size_t>(within + count)));
    std::copy_n(bytes.begin() + (at - offset), count, page.begin() + within);
    // These are the only values whose first bytes a client chooses.
    if (txn::HasPendingStamp(page))
      co_return NotSupported("a page that starts with the mark of a pending commit timestamp");
    CO_RETURN_IF_ERROR(rows_.Put(PageKey(at), std::move(page)));
    at += count;
  }
  co_return end > header.size && !bytes.empty() ? PutHeader({end, header.head}) : absl::OkStatus();
}

Task<absl::Status> LargeObject::Resize(int64_t size) const {
  CO_ASSIGN_OR_RETURN(const Header header, co_await ReadHeader(RowLock::kExclusive));
  CO_RETURN_IF_ERROR(CheckOffset(size));
  const txn::Key last = PageKey(size);
  const auto kept = static_cast<size_t>(size % kObjectPageBytes);
  txn::RangeReader pages(&rows_, {.range = {last, storage::KeyAfter(PageKey(kBytesMax))}},
                         RowLock::kExclusive);
  while (!pages.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> found, co_await pages.Next());
    for (const txn::ScannedRow& page : found) {
      CO_RETURN_IF_ERROR(page.key == last && kept > 0 ? rows_.Put(last, page.value.substr(0, kept))
                                                      : rows_.Delete(page.key));
    }
  }
  co_return PutHeader({size, header.head});
}

Task<absl::Status> LargeObject::Unlink() const {
  CO_RETURN_IF_ERROR(co_await Resize(0));
  co_return rows_.Delete(HeaderKey());
}

}  // namespace sql

#include "sql/frame/transaction/large_object.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/types/error.h"
#include "sql/types/value_limit.h"
#include "storage/coding.h"
#include "storage/key_encoding.h"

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

absl::Status LargeObject::PutSize(int64_t size) const {
  std::string header;
  storage::AppendVarint(static_cast<uint64_t>(size), &header);
  return rows_.Put(HeaderKey(), std::move(header));
}

absl::Status LargeObject::CheckOffset(int64_t offset) {
  if (offset >= 0 && offset <= kBytesMax) return absl::OkStatus();
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("invalid large object seek target: ", offset));
}

Task<absl::StatusOr<std::vector<int64_t>>> LargeObject::List(RowAccess* rows, TableId database) {
  std::vector<int64_t> oids;
  for (std::optional rest = storage::PrefixRange(IndexPrefix(database, kObjectHeaders)); rest;) {
    CO_ASSIGN_OR_RETURN(const txn::ScanPage found,
                        co_await rows->Scan({.range = *rest}, RowLock::kShared));
    for (const txn::ScannedRow& header : found.rows) {
      CO_ASSIGN_OR_RETURN(oids.emplace_back(), NumberInObjectKey(header.key, 0));
    }
    rest = found.rest;
  }
  co_return oids;
}

Task<absl::StatusOr<bool>> LargeObject::Create() const {
  CO_ASSIGN_OR_RETURN(const txn::Values header,
                      co_await rows_.Get({HeaderKey()}, RowLock::kExclusive));
  if (header.front()) co_return false;
  CO_RETURN_IF_ERROR(PutSize(0));
  co_return true;
}

Task<absl::StatusOr<int64_t>> LargeObject::Size(RowLock lock) const {
  CO_ASSIGN_OR_RETURN(const txn::Values header, co_await rows_.Get({HeaderKey()}, lock));
  if (!header.front()) {
    co_return SqlError(sqlstate::kUndefinedObject,
                       absl::StrCat("large object ", oid_, " does not exist"));
  }
  storage::Decoder record(*header.front());
  const auto size = static_cast<int64_t>(record.TakeVarint());
  CO_RETURN_IF_ERROR(record.Finish("the header of a large object"));
  co_return size;
}

Task<absl::StatusOr<std::string>> LargeObject::Read(int64_t offset, int64_t length) const {
  CO_ASSIGN_OR_RETURN(const int64_t size, co_await Size());
  CO_RETURN_IF_ERROR(CheckOffset(offset));
  const int64_t end = std::min(size, offset + length);
  if (end <= offset) co_return std::string();
  CO_RETURN_IF_ERROR(CheckValueBytes(static_cast<size_t>(end - offset)));
  std::string bytes(static_cast<size_t>(end - offset), '\0');
  for (std::optional rest = txn::KeyRange{PageKey(offset), storage::KeyAfter(PageKey(end - 1))};
       rest;) {
    CO_ASSIGN_OR_RETURN(const txn::ScanPage found,
                        co_await rows_.Scan({.range = *rest}, RowLock::kShared));
    for (const txn::ScannedRow& page : found.rows) {
      CO_ASSIGN_OR_RETURN(const int64_t number, NumberInObjectKey(page.key, 1));
      const int64_t start = number * kObjectPageBytes;
      const int64_t from = std::max(start, offset);
      const int64_t to = std::min<int64_t>(start + std::ssize(page.value), end);
      if (from < to)
        std::copy_n(page.value.begin() + (from - start), to - from,
                    bytes.begin() + (from - offset));
    }
    rest = found.rest;
  }
  co_return bytes;
}

Task<absl::Status> LargeObject::Write(int64_t offset, std::string bytes) const {
  CO_ASSIGN_OR_RETURN(const int64_t size, co_await Size(RowLock::kExclusive));
  CO_RETURN_IF_ERROR(CheckOffset(offset));
  const int64_t end = offset + std::ssize(bytes);
  CO_RETURN_IF_ERROR(CheckOffset(end));
  for (int64_t at = offset; at < end;) {
    const int64_t within = at % kObjectPageBytes;
    const int64_t count = std::min(kObjectPageBytes - within, end - at);
    std::string page;
    if (count < kObjectPageBytes && at - within < size) {
      CO_ASSIGN_OR_RETURN(const txn::Values old,
                          co_await rows_.Get({PageKey(at)}, RowLock::kExclusive));
      page = old.front().value_or("");
    }
    page.resize(std::max(page.size(), static_cast<size_t>(within + count)));
    std::copy_n(bytes.begin() + (at - offset), count, page.begin() + within);
    CO_RETURN_IF_ERROR(rows_.Put(PageKey(at), std::move(page)));
    at += count;
  }
  co_return end > size && !bytes.empty() ? PutSize(end) : absl::OkStatus();
}

Task<absl::Status> LargeObject::Resize(int64_t size) const {
  CO_RETURN_IF_ERROR((co_await Size(RowLock::kExclusive)).status());
  CO_RETURN_IF_ERROR(CheckOffset(size));
  const txn::Key last = PageKey(size);
  const auto kept = static_cast<size_t>(size % kObjectPageBytes);
  for (std::optional rest = txn::KeyRange{last, storage::KeyAfter(PageKey(kBytesMax))}; rest;) {
    CO_ASSIGN_OR_RETURN(const txn::ScanPage found,
                        co_await rows_.Scan({.range = *rest}, RowLock::kExclusive));
    for (const txn::ScannedRow& page : found.rows) {
      CO_RETURN_IF_ERROR(page.key == last && kept > 0 ? rows_.Put(last, page.value.substr(0, kept))
                                                      : rows_.Delete(page.key));
    }
    rest = found.rest;
  }
  co_return PutSize(size);
}

Task<absl::Status> LargeObject::Unlink() const {
  CO_RETURN_IF_ERROR(co_await Resize(0));
  co_return rows_.Delete(HeaderKey());
}

}  // namespace sql

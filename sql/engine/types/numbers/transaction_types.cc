#include "sql/engine/types/numbers/transaction_types.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/unsigned_value.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

// Removes repeated ids. Returns false if the snapshot is invalid.
bool NormalizeSnapshot(IdSnapshot* snapshot) {
  auto& [xmin, xmax, open] = *snapshot;
  open.erase(std::unique(open.begin(), open.end()), open.end());
  return xmin != 0 && xmin <= xmax && std::ranges::is_sorted(open) &&
         (open.empty() || (open.front() >= xmin && open.back() < xmax));
}

absl::StatusOr<std::string> NormalSnapshotText(absl::string_view text) {
  ASSIGN_OR_RETURN(const IdSnapshot snapshot, IdSnapshot::Parse(text));
  return snapshot.ToText();
}

absl::StatusOr<Datum> ReceiveSnapshot(const Type& /*type*/, BinaryReader* in) {
  IdSnapshot snapshot;
  ASSIGN_OR_RETURN(const uint32_t count, in->Read<uint32_t>());
  ASSIGN_OR_RETURN(snapshot.xmin, in->Read<uint64_t>());
  ASSIGN_OR_RETURN(snapshot.xmax, in->Read<uint64_t>());
  for (uint32_t i = 0; i < count; ++i) {
    ASSIGN_OR_RETURN(snapshot.open.emplace_back(), in->Read<uint64_t>());
  }
  if (!NormalizeSnapshot(&snapshot)) return InvalidBinary("invalid external pg_snapshot data");
  return Datum(snapshot.ToText());
}

void SendSnapshot(const Type& /*type*/, const Datum& value, std::string* out) {
  const IdSnapshot snapshot = IdSnapshot::Parse(value.text()).value_or(IdSnapshot());
  AppendBigEndian(static_cast<uint32_t>(snapshot.open.size()), out);
  AppendBigEndian(snapshot.xmin, out);
  AppendBigEndian(snapshot.xmax, out);
  for (const uint64_t id : snapshot.open) AppendBigEndian(id, out);
}

absl::StatusOr<int64_t> ParseXid(absl::string_view text) {
  ASSIGN_OR_RETURN(const uint64_t id, ParseXid8(text));
  return int64_t{static_cast<uint32_t>(id)};
}

// A Datum holds the block of a tid times this number, plus its offset.
constexpr int64_t kOffsetsOfTid = 1 << 16;

absl::StatusOr<int64_t> ParseTid(absl::string_view text) {
  std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(absl::StripAsciiWhitespace(text), absl::MaxSplits(',', 1));
  int64_t block = 0;
  uint32_t offset = 0;
  if (absl::ConsumePrefix(&parts.first, "(") && absl::ConsumeSuffix(&parts.second, ")") &&
      absl::SimpleAtoi(parts.first, &block) && absl::SimpleAtoi(parts.second, &offset) &&
      block >= INT32_MIN && block <= UINT32_MAX && offset < kOffsetsOfTid) {
    return static_cast<uint32_t>(block) * kOffsetsOfTid + offset;
  }
  RETURN_IF_ERROR(CheckText(text));
  return SqlError(sqlstate::kInvalidText,
                  absl::StrCat("invalid input syntax for type tid: \"", text, "\""));
}

void AppendTid(const Type& /*type*/, const Datum& value, const FormatOptions& /*options*/,
               std::string* out) {
  absl::StrAppend(out, "(", value.integer() / kOffsetsOfTid, ",", value.integer() % kOffsetsOfTid,
                  ")");
}

absl::StatusOr<Datum> ReceiveTid(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const uint32_t block, in->Read<uint32_t>());
  ASSIGN_OR_RETURN(const uint16_t offset, in->Read<uint16_t>());
  return Datum(block * kOffsetsOfTid + offset);
}

void SendTid(const Type& /*type*/, const Datum& value, std::string* out) {
  AppendBigEndian(static_cast<uint32_t>(value.integer() / kOffsetsOfTid), out);
  AppendBigEndian(static_cast<uint16_t>(value.integer()), out);
}

constexpr TypeRecord SnapshotRecord(TypeId id, const TypeListing& listing) {
  return {.id = id,
          .listing = listing,
          .text = {ParseWith<NormalSnapshotText>, AppendHeldText},
          .binary = {ReceiveSnapshot, SendSnapshot},
          .order = kHiddenByteOrder};
}

void AppendXid(const Type& /*type*/, const Datum& value, const FormatOptions& /*options*/,
               std::string* out) {
  absl::StrAppend(out, value.integer());
}

constexpr TypeRecord RecordLikeXid(TypeId id, const TypeListing& listing) {
  return {.id = id,
          .listing = listing,
          .held_as = Datum::Kind::kInteger,
          .text = {ParseWith<ParseXid>, AppendXid},
          .binary = kSentAsInteger<uint32_t>,
          .order = kIntegerOrder};
}

constexpr TypeRecord kTransactionTypeRecords[] = {
    RecordLikeXid(TypeId::kXid, {"xid", 28, 1011, 50, 4, 'i'}),
    RecordLikeXid(TypeId::kCid, {"cid", 29, 1012, 52, 4, 'i'}),
    {.id = TypeId::kTid,
     .listing = {"tid", 27, 1010, 48, 6, 's'},
     .held_as = Datum::Kind::kInteger,
     .text = {ParseWith<ParseTid>, AppendTid},
     .binary = {ReceiveTid, SendTid},
     .order = kIntegerOrder},
    SnapshotRecord(TypeId::kPgSnapshot, {"pg_snapshot", 5038, 5039, 5055, -1, 'd'}),
    SnapshotRecord(TypeId::kTxidSnapshot, {"txid_snapshot", 2970, 2949, 2939, -1, 'd'}),
};

}  // namespace

absl::StatusOr<IdSnapshot> IdSnapshot::Parse(absl::string_view text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(text, absl::MaxSplits(':', 2));
  IdSnapshot snapshot;
  bool valid = parts.size() == 3 && absl::SimpleAtoi(parts[0], &snapshot.xmin) &&
               absl::SimpleAtoi(parts[1], &snapshot.xmax);
  if (valid && !parts[2].empty()) {
    for (const absl::string_view id : absl::StrSplit(absl::StripSuffix(parts[2], ","), ','))
      valid = valid && absl::SimpleAtoi(id, &snapshot.open.emplace_back());
  }
  if (valid && NormalizeSnapshot(&snapshot)) return snapshot;
  RETURN_IF_ERROR(CheckText(text));
  return SqlError(sqlstate::kInvalidText,
                  absl::StrCat("invalid input syntax for type pg_snapshot: \"", text, "\""));
}

std::string IdSnapshot::ToText() const {
  return absl::StrCat(xmin, ":", xmax, ":", absl::StrJoin(open, ","));
}

absl::Span<const TypeRecord> TransactionTypes() { return kTransactionTypeRecords; }

}  // namespace sql

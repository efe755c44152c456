#include "sql/engine/expression/row_addresses.h"

#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_coding.h"
#include "storage/coding.h"

namespace sql {
namespace {

// The second number of a tid counts from 1. PostgreSQL gives its highest values other meanings.
constexpr uint64_t kAddressesPerBlock = 1 << 15;
constexpr size_t kAddressBytesMax = size_t{256} << 20;
constexpr size_t kBytesAroundAddress = 112;

}  // namespace

bool ServesPostgresFdw(const SessionFacts* session) {
  if (session == nullptr || session->trigger_depth() > 0) return false;
  const std::optional<std::string> mode = session->Setting("isochron.postgres_fdw");
  return mode == "on" || (mode == "auto" && session->Setting("application_name") == "postgres_fdw");
}

absl::StatusOr<std::string> RowAddresses::AddressOf(const Row& key, uint64_t hash_of_values) {
  std::string row;
  storage::AppendVarint(key.size(), &row);
  for (const Datum& value : key) AppendDatum(value, &row);
  storage::AppendVarint(hash_of_values, &row);
  auto found = numbers_.find(row);
  if (found == numbers_.end()) {
    if (bytes_ >= kAddressBytesMax) {
      return SqlError({.sqlstate = sqlstate::kLimitExceeded,
                       .message = "the transaction has read the ctid of too many rows",
                       .hint = "Change the foreign table in several transactions."});
    }
    bytes_ += row.size() + kBytesAroundAddress;
    found = numbers_.emplace(std::move(row), first_ + rows_.size()).first;
    rows_.push_back(&found->first);
  }
  return absl::StrCat("(", found->second / kAddressesPerBlock, ",",
                      found->second % kAddressesPerBlock + 1, ")");
}

absl::StatusOr<Row> RowAddresses::KeyAt(absl::string_view address) const {
  std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(address, absl::MaxSplits(',', 1));
  uint32_t block = 0, place = 0;
  if (!absl::ConsumePrefix(&parts.first, "(") || !absl::ConsumeSuffix(&parts.second, ")") ||
      !absl::SimpleAtoi(parts.first, &block) || !absl::SimpleAtoi(parts.second, &place)) {
    return SqlError(sqlstate::kInvalidText,
                    absl::StrCat("invalid input syntax for type tid: \"", address, "\""));
  }
  const uint64_t from_one = block * kAddressesPerBlock + place;
  if (from_one <= first_ || from_one - first_ > rows_.size()) return Row();
  storage::Decoder in(*rows_[from_one - first_ - 1]);
  Row key(in.TakeVarint());
  for (Datum& value : key) {
    ASSIGN_OR_RETURN(value, TakeDatum(&in));
  }
  return key;
}

}  // namespace sql

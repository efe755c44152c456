#include "cluster/founding/row_numbers.h"

#include <algorithm>
#include <boost/endian/conversion.hpp>

#include "runtime/base/status_macros.h"
#include "storage/key_encoding.h"

namespace cluster {

runtime::Task<absl::StatusOr<uint64_t>> LastNumber(txn::Transaction* transaction,
                                                   storage::SystemRows rows, uint64_t used) {
  const storage::Key prefix = storage::SystemPrefix(rows);
  CO_ASSIGN_OR_RETURN(const txn::ScanPage last,
                      co_await transaction->Scan(
                          {.range = storage::PrefixRange(prefix), .backward = true, .rows_max = 1},
                          txn::LockMode::kExclusive));
  for (const txn::ScannedRow& row : last.rows) {
    if (row.key.size() != prefix.size() + 8) {
      co_return absl::DataLossError("the key of a numbered row cannot be read");
    }
    const auto* const number =
        reinterpret_cast<const unsigned char*>(row.key.data() + prefix.size());
    used = std::max(used, boost::endian::load_big_u64(number));
  }
  co_return used;
}

}  // namespace cluster

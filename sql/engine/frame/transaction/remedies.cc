#include "sql/engine/frame/transaction/remedies.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "sql/engine/print/names.h"

namespace sql {

Remedy RemedyForBlock(BlockLog* log, const LoggedStep& failed) {
  // Without its log, the block is taken for the most common kind.
  if (log->obstacle()) return Remedy::kReadForUpdate;
  bool reads = !failed.writes && !failed.tables.empty();
  bool writes_what_it_read = false;
  log->ForEachRead(&failed, [&](const LoggedStep*, bool written) {
    reads = true;
    writes_what_it_read = writes_what_it_read || written;
  });
  if (writes_what_it_read) return Remedy::kReadForUpdate;
  if (!reads) return Remedy::kLockInOrder;
  const bool writes = failed.writes || std::ranges::any_of(log->steps(), &LoggedStep::writes);
  return writes ? Remedy::kReadCommitted : Remedy::kReadOnly;
}

std::string DescribeRemedy(Remedy remedy, absl::string_view database) {
  std::string first;
  switch (remedy) {
    case Remedy::kLockInOrder:
      return "To avoid this, let all transactions lock their rows in the same order.";
    case Remedy::kReadForUpdate:
      first = "To avoid this, read the rows that it will change with SELECT ... FOR UPDATE. ";
      break;
    case Remedy::kReadOnly:
      first = "If it only reads, start it with BEGIN READ ONLY, which takes no locks. ";
      break;
    case Remedy::kReadCommitted:
      break;
    case Remedy::kIdleReader:
      first = absl::StrCat(
          "An idle transaction holds read locks. End it, and start transactions that only read "
          "with BEGIN READ ONLY. To make idle readers give way: ALTER DATABASE ",
          QuoteIdentifier(database), " SET isochron.yield_reads_after = '1s'. ");
      break;
  }
  return absl::StrCat(first, "At READ COMMITTED, plain reads take no locks: ALTER DATABASE ",
                      QuoteIdentifier(database),
                      " SET default_transaction_isolation = 'read committed'.");
}

}  // namespace sql

#include "workload/keys/transaction_workload.h"

#include "runtime/base/check.h"
#include "workload/keys/answers/varied_reads.h"
#include "workload/keys/transactions/appends.h"
#include "workload/keys/transactions/bank.h"
#include "workload/keys/transactions/drops.h"
#include "workload/keys/transactions/external_chains.h"
#include "workload/keys/transactions/holders.h"
#include "workload/keys/transactions/mixed_reads.h"
#include "workload/keys/transactions/phantoms.h"
#include "workload/keys/transactions/ranges.h"
#include "workload/keys/transactions/references.h"
#include "workload/keys/transactions/registers.h"
#include "workload/keys/transactions/rewrites.h"
#include "workload/keys/transactions/write_skew.h"

namespace workload {

std::unique_ptr<TransactionWorkload> MakeWorkload(absl::string_view name,
                                                  TransactionJournal* journal, int shards) {
  if (name == "bank") return std::make_unique<BankWorkload>(journal, shards);
  if (name == "append") return std::make_unique<AppendWorkload>(journal, shards);
  if (name == "hot-row") {
    return std::make_unique<AppendWorkload>(journal, shards, AppendWorkload::Spread::kOneHotList);
  }
  if (name == "register") return std::make_unique<RegisterWorkload>(journal, shards);
  if (name == "write-skew") return std::make_unique<WriteSkewWorkload>(journal, shards);
  if (name == "long-fork") return std::make_unique<LongForkWorkload>(journal, shards);
  if (name == "phantom") return std::make_unique<PhantomWorkload>(journal, shards);
  if (name == "external") return std::make_unique<ExternalWorkload>(journal, shards);
  if (name == "reference") return std::make_unique<ReferenceWorkload>(journal, shards);
  if (name == "hand-over") return std::make_unique<HolderWorkload>(journal, shards);
  if (name == "range") return std::make_unique<RangeWorkload>(journal, shards);
  if (name == "mixed") return std::make_unique<MixedReadWorkload>(journal, shards);
  if (name == "drop") return std::make_unique<DropWorkload>(journal, shards);
  if (name == "varied") return MakeVariedReadWorkload(journal, shards);
  if (name == "large") return std::make_unique<RewriteWorkload>(journal, shards, 100);
  if (name == "huge") return std::make_unique<RewriteWorkload>(journal, shards, 100'000);
  CHECK(false) << "no workload " << std::string(name);
  return nullptr;
}

}  // namespace workload

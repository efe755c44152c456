#include "sql/engine/frame/row_versions.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/time.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/rows/writer_tag.h"
#include "sql/engine/types/error.h"
#include "txn/gateway/writes/write_reader.h"

namespace sql {

using runtime::Task;

namespace {

// The modulus is a prime, so round timestamps spread well. The result fits an integer, and avoids
// the three ids that PostgreSQL reserves.
int64_t XidOfCommit(runtime::Timestamp committed) {
  return 3 + committed.nanoseconds() % 2'147'483'629;
}

// Counts milliseconds, and beyond a billion of them seconds. Only a transaction's own rows have 0.
int64_t AgeOfCommit(int64_t microseconds) {
  constexpr int64_t kExactMax = 1'000'000'000;
  const int64_t age = microseconds / 1000 + (microseconds < 0 ? -1 : 1);
  return std::clamp<int64_t>(age <= kExactMax ? age : kExactMax + (age - kExactMax) / 1000,
                             INT32_MIN, INT32_MAX);
}

absl::StatusOr<txn::Key> KeyOfVersion(const Catalog& catalog, TableId id, const Row& arguments) {
  const std::string& stored = arguments[version_argument::kKey].text();
  if (!stored.empty()) return stored;
  const Table& table = *catalog.FindTable(id);
  RETURN_IF_ERROR(CheckKeysAreCurrent(table, table.primary()));
  return IndexCodec(catalog, table, table.primary())
      .UniqueKeyOf(absl::MakeConstSpan(arguments).subspan(version_argument::kKey + 1));
}

absl::StatusOr<bool> SeesOwnWrite(const Frame& frame, const txn::Key& key) {
  SqlTransaction& transaction = *frame.transaction();
  if (transaction.writes() == nullptr) return false;
  transaction.ReadAt(frame.read_point());
  const auto written = txn::FindWrite(*transaction.writes(), key);
  transaction.ReadAt(nullptr);
  RETURN_IF_ERROR(written.status());
  return written->has_value();
}

Task<absl::StatusOr<Datum>> FactOfOwnRow(Frame* frame, VersionFact fact, TableId table) {
  if (fact != VersionFact::kId) co_return fact == VersionFact::kAge ? Datum(int64_t{0}) : Datum();
  TransactionIds& ids = frame->transaction()->ids();
  CO_ASSIGN_OR_RETURN(const uint64_t id, co_await ids.Assign(frame));
  ids.TagRowsOf(table);
  co_return Datum(int64_t{static_cast<uint32_t>(id)});
}

}  // namespace

Task<absl::StatusOr<Datum>> ReadFactOfVersion(Frame* frame, VersionFact fact, Row arguments) {
  LoopShared& database = frame->session().database;
  SqlTransaction* const transaction = frame->transaction();
  if (transaction == nullptr || frame->plan() == nullptr)
    co_return NotSupported("the system column xmin in this place");
  CO_RETURN_IF_ERROR(co_await database.world().level().Require(kIdsAsValues));
  CO_RETURN_IF_ERROR(co_await transaction->PassGate(txn::Effect::kOtherRead));
  const TableId table(static_cast<uint64_t>(arguments[version_argument::kTable].integer()));
  if (arguments.size() == 1) co_return co_await FactOfOwnRow(frame, fact, table);
  CO_ASSIGN_OR_RETURN(const txn::Key key, KeyOfVersion(*frame->plan()->catalog, table, arguments));
  CO_ASSIGN_OR_RETURN(const bool own, SeesOwnWrite(*frame, key));
  if (own) co_return co_await FactOfOwnRow(frame, fact, table);

  const auto lock = static_cast<RowLock>(arguments[version_argument::kLock].integer());
  CO_ASSIGN_OR_RETURN(const runtime::Timestamp time,
                      co_await transaction->reader().TimeOfRead(key, lock));
  const auto reads = database.gateway().BeginReadOnly(txn::ReadBound::At(time));
  storage::VersionQuery current{.ranges = {txn::PointRange(key)},
                                .after = runtime::Timestamp::Min(),
                                .rows_max = 1,
                                .first_key_through = time};
  CO_ASSIGN_OR_RETURN(const storage::VersionPage page,
                      co_await reads->ScanVersions(std::move(current)));
  // At READ COMMITTED, the holder of the lock may have deleted the row.
  if (page.versions.empty() || !page.versions.front().value) co_return Datum();
  const storage::KeyVersion& version = page.versions.front();
  const int64_t committed = ToTimestamptz(version.timestamp);
  if (fact == VersionFact::kCommitTime) co_return Datum(committed);
  if (fact == VersionFact::kAge)
    co_return Datum(AgeOfCommit(frame->transaction_start() - committed));
  CO_ASSIGN_OR_RETURN(const Datum tag, WriterTagOf(*version.value));
  co_return tag.is_null() ? Datum(XidOfCommit(version.timestamp)) : tag;
}

}  // namespace sql

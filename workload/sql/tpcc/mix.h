// Mix: clients that run the transactions of TPC-C in their proportions, without pauses.
//
// A client repeats a transaction that a conflict has aborted. If its connection breaks, it connects
// again and goes on with a new transaction, because the old one may have committed.
//
// Concurrency: one loop.
#ifndef WORKLOAD_SQL_TPCC_MIX_H_
#define WORKLOAD_SQL_TPCC_MIX_H_

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/random.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_connection.h"
#include "workload/sql/tpcc/draws.h"

namespace workload::tpcc {

struct Share {
  const char* name;
  int64_t percent;
};
// In the order of Kind.
inline constexpr std::array<Share, 5> kShares = {
    {{"new_order", 45}, {"payment", 43}, {"order_status", 4}, {"delivery", 4}, {"stock_level", 4}}};

struct MixOptions {
  Size size;
  int clients = 1;
  // The clients' home warehouses. Without a last one, they reach to the end.
  int64_t first_home = 1;
  std::optional<int64_t> last_home = {};
  // Each connection runs these statements first, unless they are empty.
  std::string settings = {};
  bool texts = false;  // The clients prepare no statement.
};

struct MixFigures {
  // For each kind, the time that each completed transaction took, with its retries.
  std::array<std::vector<runtime::Duration>, kShares.size()> latencies;
  uint64_t rolled_back = 0;  // The completed orders that named an unknown item.
  uint64_t retries = 0;
  uint64_t unknown = 0;  // The transactions whose outcome the client has not learned.
  runtime::Duration elapsed{};

  uint64_t completed() const;
};

class Mix {
 public:
  Mix(SqlConnector* connector, MixOptions options, uint64_t seed)
      : connector_(*connector), options_(std::move(options)), random_(seed) {}

  // Returns DATA_LOSS if a row was missing, or if the tables have grown by fewer orders or payments
  // than were acknowledged.
  runtime::Task<absl::Status> Run(runtime::Duration length);
  // Run() returns when the transactions under way have ended.
  void Stop() { end_ = {}; }
  const MixFigures& figures() const { return figures_; }

 private:
  runtime::Task<absl::StatusOr<std::unique_ptr<SqlConnection>>> Connect();
  runtime::Task<absl::Status> RunClient(std::unique_ptr<SqlConnection> connection,
                                        int64_t warehouse);
  runtime::Task<absl::Status> Transact(SqlConnection* connection, int64_t warehouse);
  // Returns the numbers of orders and of payments.
  runtime::Task<absl::StatusOr<std::array<uint64_t, 2>>> CountRows();

  SqlConnector& connector_;
  const MixOptions options_;
  runtime::Random random_;
  runtime::MonotonicTime end_;
  MixFigures figures_;
};

}  // namespace workload::tpcc

#endif  // WORKLOAD_SQL_TPCC_MIX_H_

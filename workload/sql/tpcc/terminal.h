// Terminal: runs the five transactions of TPC-C, one statement at a time.
//
// Concurrency: one loop, one call at a time.
#ifndef WORKLOAD_SQL_TPCC_TERMINAL_H_
#define WORKLOAD_SQL_TPCC_TERMINAL_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_connection.h"
#include "workload/sql/tpcc/draws.h"

namespace workload::tpcc {

enum class Kind : uint8_t { kNewOrder, kPayment, kOrderStatus, kDelivery, kStockLevel };

class Terminal {
 public:
  // The seed decides all input, so a terminal with the same seed repeats a transaction. With
  // `texts`, it prepares no statement.
  Terminal(SqlConnection* connection, Size size, int64_t warehouse, uint64_t seed,
           bool texts = false)
      : connection_(*connection),
        size_(size),
        warehouse_(warehouse),
        texts_(texts),
        draws_(seed, size) {}

  // Runs one transaction. Returns false if it rolled back an order for an unknown item, as one in
  // a hundred does. DATA_LOSS means that a row was missing. After an error the block may be open.
  runtime::Task<absl::StatusOr<bool>> Run(Kind kind);

 private:
  struct Line {
    int64_t item;
    int64_t supplier;
    int64_t quantity;
  };

  // NOT_FOUND means an unknown item.
  runtime::Task<absl::Status> NewOrder();
  runtime::Task<absl::Status> AddLine(int64_t district, std::string order, size_t number,
                                      Line line);
  runtime::Task<absl::Status> Payment();
  runtime::Task<absl::Status> OrderStatus();
  runtime::Task<absl::Status> Delivery();
  runtime::Task<absl::Status> Deliver(int64_t district, int64_t carrier);
  runtime::Task<absl::Status> StockLevel();
  // Returns the id of a customer who is chosen by id or by name.
  runtime::Task<absl::StatusOr<std::string>> ChooseCustomer(int64_t warehouse, int64_t district);

  // NOLINTBEGIN(performance-unnecessary-value-param): a task takes no references.
  template <typename... Parameters>
  runtime::Task<absl::StatusOr<SqlResult>> Ask(std::string statement, Parameters... parameters) {
    std::vector<std::string> values = {absl::StrCat(parameters)...};
    return texts_ ? connection_.RunAsText(std::move(statement), std::move(values))
                  : connection_.RunPrepared(std::move(statement), std::move(values));
  }
  // For a statement that must find a row. Returns its first value, or "" if it returns none.
  template <typename... Parameters>
  runtime::Task<absl::StatusOr<std::string>> Need(std::string statement, Parameters... parameters) {
    return FirstValue(statement, Ask(statement, parameters...));
  }
  // NOLINTEND(performance-unnecessary-value-param)
  static runtime::Task<absl::StatusOr<std::string>> FirstValue(
      std::string statement, runtime::Task<absl::StatusOr<SqlResult>> running);

  SqlConnection& connection_;
  const Size size_;
  const int64_t warehouse_;
  const bool texts_;
  Draws draws_;
};

}  // namespace workload::tpcc

#endif  // WORKLOAD_SQL_TPCC_TERMINAL_H_

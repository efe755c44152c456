#include "workload/sql/tpcc/conditions.h"

#include <chrono>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "workload/sql/sql_trouble.h"

namespace workload::tpcc {

namespace {

// The amounts of `terms` must add up to zero in each place. A place that only one of the tables
// has is thus checked too.
struct Condition {
  const char* claim;
  const char* place;
  // Yields w, d, n and amount. A place is a warehouse, a district in it and a number in that.
  // Parts that it does not need are 0.
  const char* terms;
};

constexpr Condition kConditions[] = {
    {"a warehouse's takings are those of its districts", "'warehouse ' || w",
     "SELECT w_id, 0, 0, w_ytd FROM tpcc.warehouse"
     " UNION ALL SELECT d_w_id, 0, 0, -d_ytd FROM tpcc.district"},
    {"a district's next order follows its last order and its last new order", "{district}",
     "SELECT d_w_id, d_id, 1, d_next_o_id - 1 FROM tpcc.district"
     " UNION ALL SELECT o_w_id, o_d_id, 1, -max(o_id) FROM tpcc.orders GROUP BY 1, 2"
     " UNION ALL SELECT d_w_id, d_id, 2, d_next_o_id - 1 - max(no_o_id) FROM tpcc.district"
     " JOIN tpcc.new_order ON no_w_id = d_w_id AND no_d_id = d_id GROUP BY 1, 2, d_next_o_id"},
    {"a district's new orders have no gap", "{district}",
     "SELECT no_w_id, no_d_id, 0, max(no_o_id) - min(no_o_id) + 1 - count(*)"
     " FROM tpcc.new_order GROUP BY 1, 2"},
    {"a district has as many order lines as its orders say", "{district}",
     "SELECT o_w_id, o_d_id, 0, sum(o_ol_cnt) FROM tpcc.orders GROUP BY 1, 2"
     " UNION ALL SELECT ol_w_id, ol_d_id, 0, -count(*) FROM tpcc.order_line GROUP BY 1, 2"},
    {"an order is new if, and only if, it has no carrier", "'order ' || n || ' of ' || {district}",
     "SELECT o_w_id, o_d_id, o_id, 1 FROM tpcc.orders WHERE o_carrier_id IS NULL"
     " UNION ALL SELECT no_w_id, no_d_id, no_o_id, -1 FROM tpcc.new_order"},
    {"an order has as many lines as it says", "'order ' || n || ' of ' || {district}",
     "SELECT o_w_id, o_d_id, o_id, o_ol_cnt FROM tpcc.orders"
     " UNION ALL SELECT ol_w_id, ol_d_id, ol_o_id, -1 FROM tpcc.order_line"},
    {"an order's lines are delivered if, and only if, it has a carrier",
     "'order ' || n || ' of ' || {district}",
     "SELECT o_w_id, o_d_id, o_id, o_ol_cnt FROM tpcc.orders WHERE o_carrier_id IS NULL UNION ALL"
     " SELECT ol_w_id, ol_d_id, ol_o_id, -1 FROM tpcc.order_line WHERE ol_delivery_d IS NULL"},
    {"a warehouse's takings are those in the history", "'warehouse ' || w",
     "SELECT w_id, 0, 0, w_ytd FROM tpcc.warehouse"
     " UNION ALL SELECT h_w_id, 0, 0, -h_amount FROM tpcc.history"},
    {"a district's takings are those in the history", "{district}",
     "SELECT d_w_id, d_id, 0, d_ytd FROM tpcc.district"
     " UNION ALL SELECT h_w_id, h_d_id, 0, -h_amount FROM tpcc.history"},
    {"a customer's balance is the deliveries less the payments in the history",
     "'customer ' || n || ' of ' || {district}",
     "SELECT c_w_id, c_d_id, c_id, c_balance FROM tpcc.customer"
     " UNION ALL SELECT h_c_w_id, h_c_d_id, h_c_id, h_amount FROM tpcc.history"
     " UNION ALL {deliveries}"},
    // The specification states this one for a database without deliveries.
    {"a district's orders that are not new are those that were delivered", "{district}",
     "SELECT o_w_id, o_d_id, 0, count(*) - {delivered} FROM tpcc.orders GROUP BY 1, 2"
     " UNION ALL SELECT no_w_id, no_d_id, 0, -1 FROM tpcc.new_order"
     " UNION ALL SELECT c_w_id, c_d_id, 0, -c_delivery_cnt FROM tpcc.customer"},
    {"a customer's balance and payments add up to the deliveries",
     "'customer ' || n || ' of ' || {district}",
     "SELECT c_w_id, c_d_id, c_id, c_balance + c_ytd_payment FROM tpcc.customer"
     " UNION ALL {deliveries}"},
    {"the stock has given what was ordered since the load", "'item ' || n || ' of warehouse ' || w",
     "SELECT s_w_id, 0, s_i_id, s_ytd FROM tpcc.stock WHERE s_ytd <> 0 UNION ALL SELECT"
     " ol_supply_w_id, 0, ol_i_id, -ol_quantity FROM tpcc.order_line WHERE ol_o_id > {loaded}"},
};

std::string QueryOf(const Condition& condition, Size size) {
  return absl::StrReplaceAll(
      absl::StrCat("SELECT ", condition.place, ", sum(amount) FROM (", condition.terms,
                   ") AS terms (w, d, n, amount) GROUP BY w, d, n"
                   " HAVING sum(amount) IS DISTINCT FROM 0 ORDER BY w, d, n LIMIT 1"),
      {{"{district}", "'district ' || d || ' of warehouse ' || w"},
       {"{deliveries}",
        "SELECT o_w_id, o_d_id, o_c_id, -ol_amount FROM tpcc.orders JOIN tpcc.order_line"
        " ON ol_w_id = o_w_id AND ol_d_id = o_d_id AND ol_o_id = o_id"
        " WHERE ol_delivery_d IS NOT NULL AND ol_amount <> 0"},
       {"{delivered}", absl::StrCat(size.delivered())},
       {"{loaded}", absl::StrCat(size.customers)}});
}

}  // namespace

runtime::Task<absl::StatusOr<std::vector<Violation>>> CheckConditions(SqlConnector* connector,
                                                                      Size size) {
  PatientClient client(connector, std::chrono::minutes(1));
  std::vector<Violation> violations;
  int number = 0;
  for (const Condition& condition : kConditions) {
    ++number;
    CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> results,
                        co_await client.Run(QueryOf(condition, size)));
    for (const auto& row : results.front().rows) {
      violations.push_back(
          {number, absl::StrCat("condition ", number, " says that ", condition.claim, ", but ",
                                row[0].value_or("NULL"), " is off by ", row[1].value_or("NULL"))});
    }
  }
  co_return violations;
}

}  // namespace workload::tpcc

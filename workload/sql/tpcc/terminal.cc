#include "workload/sql/tpcc/terminal.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"

namespace workload::tpcc {

using runtime::Task;

Task<absl::StatusOr<bool>> Terminal::Run(Kind kind) {
  static constexpr Task<absl::Status> (Terminal::* kBodies[])() = {
      &Terminal::NewOrder, &Terminal::Payment, &Terminal::OrderStatus, &Terminal::Delivery,
      &Terminal::StockLevel};
  CO_RETURN_IF_ERROR((co_await Ask("BEGIN")).status());
  const absl::Status done = co_await (this->*kBodies[static_cast<size_t>(kind)])();
  if (!done.ok() && !absl::IsNotFound(done)) co_return done;
  CO_RETURN_IF_ERROR((co_await Ask(done.ok() ? "COMMIT" : "ROLLBACK")).status());
  co_return done.ok();
}

Task<absl::StatusOr<std::string>> Terminal::FirstValue(std::string statement,
                                                       Task<absl::StatusOr<SqlResult>> running) {
  CO_ASSIGN_OR_RETURN(const SqlResult result, co_await std::move(running));
  if (!result.rows.empty()) co_return result.rows.front().front().value_or("");
  if (result.changed > 0) co_return "";
  co_return absl::DataLossError("this statement found no row: " + statement);
}

Task<absl::Status> Terminal::NewOrder() {
  const int64_t district = draws_.Between(1, kDistricts);
  const int64_t customer = draws_.Customer();
  std::vector<Line> lines(static_cast<size_t>(draws_.Between(5, 15)));
  for (Line& line : lines) {
    line = {.item = draws_.Item(),
            .supplier = draws_.Percent(1) ? draws_.OtherWarehouse(warehouse_) : warehouse_,
            .quantity = draws_.Between(1, 10)};
  }
  // All orders lock their stock in the same order, so they do not deadlock.
  std::ranges::sort(lines, {},
                    [](const Line& line) { return std::pair(line.item, line.supplier); });
  if (draws_.Percent(1)) lines.back().item = size_.items + 1;
  const bool local = std::ranges::count(lines, warehouse_, &Line::supplier) == std::ssize(lines);

  CO_RETURN_IF_ERROR(
      (co_await Need("SELECT c_discount, c_last, c_credit, w_tax FROM tpcc.customer, tpcc.warehouse"
                     " WHERE w_id = $1 AND c_w_id = $1 AND c_d_id = $2 AND c_id = $3",
                     warehouse_, district, customer))
          .status());
  CO_ASSIGN_OR_RETURN(
      const std::string order,
      co_await Need("UPDATE tpcc.district SET d_next_o_id = d_next_o_id + 1"
                    " WHERE d_w_id = $1 AND d_id = $2 RETURNING d_next_o_id - 1, d_tax",
                    warehouse_, district));
  CO_RETURN_IF_ERROR(
      (co_await Need("INSERT INTO tpcc.orders VALUES ($1, $2, $3, $4, now(), NULL, $5, $6)",
                     warehouse_, district, order, customer, lines.size(), local ? 1 : 0))
          .status());
  CO_RETURN_IF_ERROR(
      (co_await Need("INSERT INTO tpcc.new_order VALUES ($1, $2, $3)", warehouse_, district, order))
          .status());
  for (size_t i = 0; i < lines.size(); ++i) {
    CO_RETURN_IF_ERROR(co_await AddLine(district, order, i + 1, lines[i]));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Terminal::AddLine(int64_t district, std::string order, size_t number,
                                     Line line) {
  const absl::StatusOr<std::string> price =
      co_await Need("SELECT i_price, i_name, i_data FROM tpcc.item WHERE i_id = $1", line.item);
  if (absl::IsDataLoss(price.status()) && line.item > size_.items) {
    co_return absl::NotFoundError("the item is unknown");
  }
  CO_RETURN_IF_ERROR(price.status());
  CO_ASSIGN_OR_RETURN(
      const std::string information,
      co_await Need(absl::StrFormat("SELECT s_dist_%02d, s_quantity, s_data FROM tpcc.stock"
                                    " WHERE s_w_id = $1 AND s_i_id = $2 FOR UPDATE",
                                    district),
                    line.supplier, line.item));
  CO_RETURN_IF_ERROR(
      (co_await Need("UPDATE tpcc.stock SET s_ytd = s_ytd + $3, s_order_cnt = s_order_cnt + 1,"
                     " s_quantity = s_quantity - $3 + CASE WHEN s_quantity - $3 < 10 THEN 91 ELSE 0"
                     " END, s_remote_cnt = s_remote_cnt + $4 WHERE s_w_id = $1 AND s_i_id = $2",
                     line.supplier, line.item, line.quantity, line.supplier == warehouse_ ? 0 : 1))
          .status());
  co_return (co_await Need("INSERT INTO tpcc.order_line VALUES ($1, $2, $3, $4, $5, $6, NULL,"
                           " $7::integer, $7::integer * $8::numeric, $9)",
                           warehouse_, district, order, number, line.item, line.supplier,
                           line.quantity, *price, information))
      .status();
}

Task<absl::StatusOr<std::string>> Terminal::ChooseCustomer(int64_t warehouse, int64_t district) {
  if (draws_.Percent(40)) co_return absl::StrCat(draws_.Customer());
  const std::string name = draws_.LastName();
  CO_ASSIGN_OR_RETURN(const SqlResult named,
                      co_await Ask("SELECT c_id FROM tpcc.customer WHERE c_w_id = $1 AND"
                                   " c_d_id = $2 AND c_last = $3 ORDER BY c_first",
                                   warehouse, district, name));
  if (named.rows.empty()) co_return absl::DataLossError("no customer has the name " + name);
  co_return named.rows[(named.rows.size() - 1) / 2].front().value_or("");
}

Task<absl::Status> Terminal::Payment() {
  const int64_t district = draws_.Between(1, kDistricts);
  const bool remote = draws_.Percent(15);
  const int64_t their_warehouse = remote ? draws_.OtherWarehouse(warehouse_) : warehouse_;
  const int64_t their_district = remote ? draws_.Between(1, kDistricts) : district;
  const std::string amount = draws_.Decimal(100, 500'000, 2);

  CO_ASSIGN_OR_RETURN(
      const std::string warehouse_name,
      co_await Need("UPDATE tpcc.warehouse SET w_ytd = w_ytd + $2 WHERE w_id = $1"
                    " RETURNING w_name, w_street_1, w_street_2, w_city, w_state, w_zip",
                    warehouse_, amount));
  CO_ASSIGN_OR_RETURN(
      const std::string district_name,
      co_await Need("UPDATE tpcc.district SET d_ytd = d_ytd + $3 WHERE d_w_id = $1 AND d_id = $2"
                    " RETURNING d_name, d_street_1, d_street_2, d_city, d_state, d_zip",
                    warehouse_, district, amount));
  CO_ASSIGN_OR_RETURN(const std::string customer,
                      co_await ChooseCustomer(their_warehouse, their_district));
  CO_ASSIGN_OR_RETURN(
      const std::string credit,
      co_await Need("UPDATE tpcc.customer SET c_balance = c_balance - $4,"
                    " c_ytd_payment = c_ytd_payment + $4, c_payment_cnt = c_payment_cnt + 1"
                    " WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3 RETURNING c_credit, c_first,"
                    " c_middle, c_last, c_street_1, c_street_2, c_city, c_state, c_zip, c_phone,"
                    " c_since, c_credit_lim, c_discount, c_balance",
                    their_warehouse, their_district, customer, amount));
  if (credit == "BC") {  // A customer with bad credit has a note of each payment.
    const std::string note = absl::StrFormat("%s %d %d %d %d %s|", customer, their_district,
                                             their_warehouse, district, warehouse_, amount);
    CO_RETURN_IF_ERROR(
        (co_await Need("UPDATE tpcc.customer SET c_data = left($4 || c_data, 500) WHERE c_w_id = $1"
                       " AND c_d_id = $2 AND c_id = $3 RETURNING left(c_data, 200)",
                       their_warehouse, their_district, customer, note))
            .status());
  }
  co_return (co_await Need("INSERT INTO tpcc.history VALUES ($1, $2, $3, $4, $5, now(), $6, $7)",
                           their_warehouse, their_district, customer, warehouse_, district, amount,
                           warehouse_name + "    " + district_name))
      .status();
}

Task<absl::Status> Terminal::OrderStatus() {
  const int64_t district = draws_.Between(1, kDistricts);
  CO_ASSIGN_OR_RETURN(const std::string customer, co_await ChooseCustomer(warehouse_, district));
  CO_RETURN_IF_ERROR((co_await Need("SELECT c_balance, c_first, c_middle, c_last FROM tpcc.customer"
                                    " WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3",
                                    warehouse_, district, customer))
                         .status());
  CO_ASSIGN_OR_RETURN(
      const std::string order,
      co_await Need("SELECT o_id, o_entry_d, o_carrier_id FROM tpcc.orders WHERE o_w_id = $1 AND"
                    " o_d_id = $2 AND o_c_id = $3 ORDER BY o_id DESC LIMIT 1",
                    warehouse_, district, customer));
  co_return (co_await Need("SELECT ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d"
                           " FROM tpcc.order_line WHERE ol_w_id = $1 AND ol_d_id = $2 AND"
                           " ol_o_id = $3",
                           warehouse_, district, order))
      .status();
}

Task<absl::Status> Terminal::Delivery() {
  const int64_t carrier = draws_.Between(1, 10);
  for (int64_t district = 1; district <= kDistricts; ++district) {
    CO_RETURN_IF_ERROR(co_await Deliver(district, carrier));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Terminal::Deliver(int64_t district, int64_t carrier) {
  CO_ASSIGN_OR_RETURN(const SqlResult oldest,
                      co_await Ask("SELECT no_o_id FROM tpcc.new_order WHERE no_w_id = $1 AND"
                                   " no_d_id = $2 ORDER BY no_o_id LIMIT 1 FOR UPDATE",
                                   warehouse_, district));
  if (oldest.rows.empty()) co_return absl::OkStatus();
  const std::string order = oldest.rows.front().front().value_or("");
  CO_RETURN_IF_ERROR(
      (co_await Need(
           "DELETE FROM tpcc.new_order WHERE no_w_id = $1 AND no_d_id = $2 AND no_o_id = $3",
           warehouse_, district, order))
          .status());
  CO_ASSIGN_OR_RETURN(const std::string customer,
                      co_await Need("UPDATE tpcc.orders SET o_carrier_id = $4 WHERE o_w_id = $1 AND"
                                    " o_d_id = $2 AND o_id = $3 RETURNING o_c_id",
                                    warehouse_, district, order, carrier));
  CO_RETURN_IF_ERROR((co_await Need("UPDATE tpcc.order_line SET ol_delivery_d = now()"
                                    " WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id = $3",
                                    warehouse_, district, order))
                         .status());
  CO_ASSIGN_OR_RETURN(const std::string total,
                      co_await Need("SELECT sum(ol_amount) FROM tpcc.order_line"
                                    " WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id = $3",
                                    warehouse_, district, order));
  co_return (co_await Need("UPDATE tpcc.customer SET c_balance = c_balance + $4, c_delivery_cnt ="
                           " c_delivery_cnt + 1 WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3",
                           warehouse_, district, customer, total))
      .status();
}

Task<absl::Status> Terminal::StockLevel() {
  const int64_t district = draws_.Between(1, kDistricts);
  CO_ASSIGN_OR_RETURN(
      const std::string next,
      co_await Need("SELECT d_next_o_id FROM tpcc.district WHERE d_w_id = $1 AND d_id = $2",
                    warehouse_, district));
  co_return (co_await Need("SELECT count(DISTINCT s_i_id) FROM tpcc.order_line, tpcc.stock WHERE"
                           " ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id < $3 AND ol_o_id >= $3 - 20"
                           " AND s_w_id = $1 AND s_i_id = ol_i_id AND s_quantity < $4",
                           warehouse_, district, next, draws_.Between(10, 20)))
      .status();
}

}  // namespace workload::tpcc

#include "workload/sql/tpcc/population.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/when.h"
#include "sql/engine/types/error.h"
#include "workload/sql/own_tables.h"
#include "workload/sql/sql_trouble.h"

namespace workload::tpcc {

using runtime::Task;

namespace {

// The table tpcc.size is made last, so it also shows that a load is complete.
constexpr OwnTable kSizeTable{"tpcc.size", "warehouses integer, items integer, customers integer"};

// clang-format off
constexpr OwnTable kLoadedTables[] = {
    {"tpcc.item", R"(
      i_id integer, i_im_id integer, i_name varchar(24), i_price numeric(5, 2),
      i_data varchar(50), PRIMARY KEY (i_id))"},
    {"tpcc.warehouse", R"(
      w_id integer, w_name varchar(10), w_street_1 varchar(20),
      w_street_2 varchar(20), w_city varchar(20), w_state char(2), w_zip char(9),
      w_tax numeric(4, 4), w_ytd numeric(16, 2), PRIMARY KEY (w_id))"},
    {"tpcc.stock", R"(
      s_w_id integer, s_i_id integer, s_quantity integer, s_dist_01 char(24),
      s_dist_02 char(24), s_dist_03 char(24), s_dist_04 char(24), s_dist_05 char(24),
      s_dist_06 char(24), s_dist_07 char(24), s_dist_08 char(24), s_dist_09 char(24),
      s_dist_10 char(24), s_ytd integer, s_order_cnt integer, s_remote_cnt integer,
      s_data varchar(50), PRIMARY KEY (s_w_id, s_i_id))",
     /*linked=*/true},
    {"tpcc.district", R"(
      d_w_id integer, d_id integer, d_name varchar(10), d_street_1 varchar(20),
      d_street_2 varchar(20), d_city varchar(20), d_state char(2), d_zip char(9),
      d_tax numeric(4, 4), d_ytd numeric(16, 2), d_next_o_id integer, PRIMARY KEY (d_w_id, d_id))",
     /*linked=*/true},
    {"tpcc.customer", R"(
      c_w_id integer, c_d_id integer, c_id integer, c_first varchar(16), c_middle char(2),
      c_last varchar(16), c_street_1 varchar(20), c_street_2 varchar(20), c_city varchar(20),
      c_state char(2), c_zip char(9), c_phone char(16), c_since timestamp, c_credit char(2),
      c_credit_lim numeric(12, 2), c_discount numeric(4, 4), c_balance numeric(16, 2),
      c_ytd_payment numeric(16, 2), c_payment_cnt integer, c_delivery_cnt integer,
      c_data varchar(500), PRIMARY KEY (c_w_id, c_d_id, c_id))",
     /*linked=*/true},
    {"tpcc.history", R"(
      h_c_w_id integer, h_c_d_id integer, h_c_id integer, h_w_id integer, h_d_id integer,
      h_date timestamp, h_amount numeric(6, 2), h_data varchar(24))",
     /*linked=*/true},
    {"tpcc.orders", R"(
      o_w_id integer, o_d_id integer, o_id integer, o_c_id integer, o_entry_d timestamp,
      o_carrier_id integer, o_ol_cnt integer, o_all_local integer,
      PRIMARY KEY (o_w_id, o_d_id, o_id))",
     /*linked=*/true},
    {"tpcc.new_order", R"(
      no_w_id integer, no_d_id integer, no_o_id integer, PRIMARY KEY (no_w_id, no_d_id, no_o_id))",
     /*linked=*/true},
    {"tpcc.order_line", R"(
      ol_w_id integer, ol_d_id integer, ol_o_id integer, ol_number integer, ol_i_id integer,
      ol_supply_w_id integer, ol_delivery_d timestamp, ol_quantity integer,
      ol_amount numeric(6, 2), ol_dist_info char(24),
      PRIMARY KEY (ol_w_id, ol_d_id, ol_o_id, ol_number))",
     /*linked=*/true},
};
// clang-format on

constexpr const char* kIndexes[] = {
    "CREATE INDEX customer_by_name ON tpcc.customer (c_w_id, c_d_id, c_last, c_first)",
    "CREATE INDEX orders_by_customer ON tpcc.orders (o_w_id, o_d_id, o_c_id, o_id)"};
constexpr char kInWarehouse[] = "interleave_in = 'warehouse'";

constexpr const char* kAfterLoad[] = {
    "ALTER TABLE tpcc.stock ADD FOREIGN KEY (s_w_id) REFERENCES tpcc.warehouse,"
    " ADD FOREIGN KEY (s_i_id) REFERENCES tpcc.item",
    "ALTER TABLE tpcc.district ADD FOREIGN KEY (d_w_id) REFERENCES tpcc.warehouse",
    "ALTER TABLE tpcc.customer ADD FOREIGN KEY (c_w_id, c_d_id) REFERENCES tpcc.district",
    "ALTER TABLE tpcc.history ADD FOREIGN KEY (h_w_id, h_d_id) REFERENCES tpcc.district,"
    " ADD FOREIGN KEY (h_c_w_id, h_c_d_id, h_c_id) REFERENCES tpcc.customer",
    "ALTER TABLE tpcc.orders ADD FOREIGN KEY (o_w_id, o_d_id, o_c_id) REFERENCES tpcc.customer",
    "ALTER TABLE tpcc.new_order ADD FOREIGN KEY (no_w_id, no_d_id, no_o_id) REFERENCES tpcc.orders",
    "ALTER TABLE tpcc.order_line ADD FOREIGN KEY (ol_w_id, ol_d_id, ol_o_id) REFERENCES"
    " tpcc.orders, ADD FOREIGN KEY (ol_supply_w_id, ol_i_id) REFERENCES tpcc.stock",
    "ANALYZE tpcc.item, tpcc.warehouse, tpcc.stock, tpcc.district, tpcc.customer, tpcc.history,"
    " tpcc.orders, tpcc.new_order, tpcc.order_line"};

// A load is not repeated after an unknown outcome, because its statements are not idempotent.
Task<absl::Status> RunDespiteConflicts(PatientClient* client, std::string text) {
  constexpr int kAttempts = 20;
  for (int attempt = 1;; ++attempt) {
    const absl::Status done = (co_await client->RunOnce(text)).status();
    if (!IsConflict(done) || attempt == kAttempts) co_return done;
  }
}

std::string CreateInterleaved(OwnTable table, Size size, int64_t shards) {
  const absl::string_view name = table.name;
  if (name == "tpcc.item") return CreateOwnTable(table, "local_reads = on");
  if (name == "tpcc.warehouse") {
    std::vector<std::string> cuts;
    for (int64_t shard = 1; shard < shards; ++shard)
      cuts.push_back(absl::StrCat("(", shard * size.warehouses / shards + 1, ")"));
    return CreateOwnTable(
        table, cuts.empty() ? "" : absl::StrCat("split_at = '", absl::StrJoin(cuts, ", "), "'"));
  }
  std::string definition = table.definition;
  if (name == "tpcc.history")
    definition += ", h_id bigint DEFAULT isochron_row_id(), PRIMARY KEY (h_w_id, h_id)";
  table.definition = definition.c_str();
  return CreateOwnTable(table, kInWarehouse);
}

Task<absl::Status> ReplaceTables(PatientClient* client, Size size, int64_t shards) {
  std::vector<OwnTable> tables(std::begin(kLoadedTables), std::end(kLoadedTables));
  tables.push_back(kSizeTable);
  std::vector<std::string> names;
  for (const OwnTable& table : tables) {
    CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> found,
                        co_await client->RunOnce(AskWhoseTable(table)));
    CO_RETURN_IF_ERROR(CheckOwnTable(table, found.back().rows));
    names.emplace_back(table.name);
  }
  std::string text = absl::StrCat("CREATE SCHEMA IF NOT EXISTS tpcc; DROP TABLE IF EXISTS ",
                                  absl::StrJoin(names.rbegin(), names.rend(), ", "));
  for (const OwnTable& table : kLoadedTables) {
    absl::StrAppend(&text, "; ",
                    shards > 0 ? CreateInterleaved(table, size, shards) : CreateOwnTable(table));
  }
  co_return co_await RunDespiteConflicts(client, std::move(text));
}

// Inserts rows through one connection, many in each statement.
class Loader {
 public:
  Loader(SqlConnector* connector, Size size, uint64_t seed)
      : client_(connector, {}), size_(size), draws_(seed, size) {}

  // Loads the items, or the warehouses whose number is `share` modulo `shares`.
  Task<absl::Status> LoadItems();
  Task<absl::Status> LoadWarehouses(int64_t share, int64_t shares);

 private:
  Task<absl::Status> LoadStock(int64_t warehouse);
  Task<absl::Status> LoadCustomers(int64_t warehouse, int64_t district);
  Task<absl::Status> LoadOrders(int64_t warehouse, int64_t district);
  void Add(const std::string& table, const std::string& values);
  // Runs the pending statements that have at least this length.
  Task<absl::Status> Send(size_t bytes_min = 256 << 10);

  std::string Text(int64_t shortest, int64_t longest) {
    return absl::StrCat("'", draws_.Letters(shortest, longest), "'");
  }
  std::string Address();
  // The description of an item or of its stock.
  std::string Description();

  PatientClient client_;
  const Size size_;
  Draws draws_;
  std::map<std::string, std::string> pending_;  // An INSERT for each table.
};

void Loader::Add(const std::string& table, const std::string& values) {
  std::string& insert = pending_[table];
  absl::StrAppend(&insert, insert.empty() ? "INSERT INTO tpcc." + table + " VALUES" : ",", " (",
                  values, ")");
}

Task<absl::Status> Loader::Send(size_t bytes_min) {
  for (auto& pending : pending_) {
    std::string& insert = pending.second;
    if (insert.size() < bytes_min) continue;
    CO_RETURN_IF_ERROR(co_await RunDespiteConflicts(&client_, std::exchange(insert, {})));
  }
  co_return absl::OkStatus();
}

std::string Loader::Address() {
  return absl::StrFormat("%s, %s, %s, %s, '%s11111'", Text(10, 20), Text(10, 20), Text(10, 20),
                         Text(2, 2), draws_.Digits(4));
}

std::string Loader::Description() {
  std::string text = Text(26, 50);
  if (draws_.Percent(10)) {
    text.replace(static_cast<size_t>(draws_.Between(1, std::ssize(text) - 9)), 8, "ORIGINAL");
  }
  return text;
}

Task<absl::Status> Loader::LoadItems() {
  for (int64_t item = 1; item <= size_.items; ++item) {
    Add("item", absl::StrFormat("%d, %d, %s, %s, %s", item, draws_.Between(1, 10'000), Text(14, 24),
                                draws_.Decimal(100, 10'000, 2), Description()));
    CO_RETURN_IF_ERROR(co_await Send());
  }
  co_return co_await Send(1);
}

Task<absl::Status> Loader::LoadWarehouses(int64_t share, int64_t shares) {
  const int64_t paid = 10 * size_.customers;  // In each district.
  for (int64_t warehouse = share + 1; warehouse <= size_.warehouses; warehouse += shares) {
    Add("warehouse", absl::StrFormat("%d, %s, %s, %s, %d", warehouse, Text(6, 10), Address(),
                                     draws_.Decimal(0, 2000, 4), kDistricts * paid));
    CO_RETURN_IF_ERROR(co_await LoadStock(warehouse));
    for (int64_t district = 1; district <= kDistricts; ++district) {
      Add("district",
          absl::StrFormat("%d, %d, %s, %s, %s, %d, %d", warehouse, district, Text(6, 10), Address(),
                          draws_.Decimal(0, 2000, 4), paid, size_.customers + 1));
      CO_RETURN_IF_ERROR(co_await LoadCustomers(warehouse, district));
      CO_RETURN_IF_ERROR(co_await LoadOrders(warehouse, district));
    }
  }
  co_return co_await Send(1);
}

Task<absl::Status> Loader::LoadStock(int64_t warehouse) {
  for (int64_t item = 1; item <= size_.items; ++item) {
    std::string row = absl::StrCat(warehouse, ", ", item, ", ", draws_.Between(10, 100));
    for (int64_t i = 0; i < kDistricts; ++i) absl::StrAppend(&row, ", ", Text(24, 24));
    Add("stock", absl::StrCat(row, ", 0, 0, 0, ", Description()));
    CO_RETURN_IF_ERROR(co_await Send());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Loader::LoadCustomers(int64_t warehouse, int64_t district) {
  const std::string place = absl::StrCat(warehouse, ", ", district);
  for (int64_t customer = 1; customer <= size_.customers; ++customer) {
    Add("customer",
        absl::StrFormat(
            "%s, %d, %s, 'OE', '%s', %s, '%s', 'now', '%s', 50000, %s, -10, 10, 1, 0, %s", place,
            customer, Text(8, 16), draws_.LastNameOf(customer), Address(), draws_.Digits(16),
            draws_.Percent(10) ? "BC" : "GC", draws_.Decimal(0, 5000, 4), Text(300, 500)));
    Add("history",
        absl::StrFormat("%s, %d, %s, 'now', 10, %s", place, customer, place, Text(12, 24)));
    CO_RETURN_IF_ERROR(co_await Send());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Loader::LoadOrders(int64_t warehouse, int64_t district) {
  std::vector<int64_t> waiting(static_cast<size_t>(size_.customers));
  std::iota(waiting.begin(), waiting.end(), 1);
  for (int64_t order = 1; order <= size_.customers; ++order) {
    std::swap(waiting[static_cast<size_t>(draws_.Between(0, std::ssize(waiting) - 1))],
              waiting.back());
    const std::string key = absl::StrCat(warehouse, ", ", district, ", ", order);
    const bool delivered = order <= size_.delivered();
    const int64_t lines = draws_.Between(5, 15);
    Add("orders", absl::StrFormat("%s, %d, 'now', %s, %d, 1", key, waiting.back(),
                                  delivered ? absl::StrCat(draws_.Between(1, 10)) : "NULL", lines));
    waiting.pop_back();
    if (!delivered) Add("new_order", key);
    for (int64_t line = 1; line <= lines; ++line) {
      Add("order_line",
          absl::StrFormat("%s, %d, %d, %d, %s, 5, %s, %s", key, line,
                          draws_.Between(1, size_.items), warehouse, delivered ? "'now'" : "NULL",
                          delivered ? "0" : draws_.Decimal(1, 999'999, 2), Text(24, 24)));
    }
    CO_RETURN_IF_ERROR(co_await Send());
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::Status> Load(SqlConnector* connector, Size size, uint64_t seed, int64_t shards) {
  constexpr int64_t kWarehousesAtOnce = 8;
  PatientClient client(connector, {});
  CO_RETURN_IF_ERROR(co_await ReplaceTables(&client, size, shards));
  std::vector<std::unique_ptr<Loader>> loaders;
  std::vector<Task<absl::Status>> tasks;
  const int64_t shares = std::min(size.warehouses, kWarehousesAtOnce);
  for (int64_t share = 0; share <= shares; ++share) {
    Loader& loader = *loaders.emplace_back(std::make_unique<Loader>(connector, size, seed++));
    tasks.push_back(share == shares ? loader.LoadItems() : loader.LoadWarehouses(share, shares));
  }
  for (const absl::Status& done : co_await runtime::WhenAll(std::move(tasks))) {
    CO_RETURN_IF_ERROR(done);
  }
  for (std::string index : kIndexes) {
    if (shards > 0) absl::StrAppend(&index, " WITH (", kInWarehouse, ")");
    CO_RETURN_IF_ERROR(co_await RunDespiteConflicts(&client, std::move(index)));
  }
  for (const char* const statement : kAfterLoad) {
    CO_RETURN_IF_ERROR(co_await RunDespiteConflicts(&client, statement));
  }
  co_return co_await RunDespiteConflicts(
      &client,
      absl::StrFormat(
          "CREATE TABLE tpcc.size AS SELECT %d AS warehouses, %d AS items, %d AS customers; %s",
          size.warehouses, size.items, size.customers, MarkOwnTable(kSizeTable.name)));
}

Task<absl::StatusOr<Size>> LoadedSize(SqlConnector* connector) {
  PatientClient client(connector, {});
  const absl::StatusOr<std::vector<SqlResult>> found =
      co_await client.RunOnce("SELECT warehouses, items, customers FROM tpcc.size");
  if (!found.ok() && !sql::HasState(found.status(), sql::sqlstate::kUndefinedTable)) {
    co_return found.status();
  }
  const auto parse = [&found](size_t column, int64_t* count) {
    return absl::SimpleAtoi(found->front().rows.front()[column].value_or(""), count) && *count > 0;
  };
  Size size;
  if (found.ok() && found->front().rows.size() == 1 && parse(0, &size.warehouses) &&
      parse(1, &size.items) && parse(2, &size.customers)) {
    co_return size;
  }
  co_return absl::FailedPreconditionError("the tables are not loaded; run the step load first");
}

}  // namespace workload::tpcc

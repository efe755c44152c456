#include "simulation/nodes/serial/history.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <tuple>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/check.h"

namespace simulation::serial {

Transaction& History::Add() {
  const int64_t number = std::ssize(transactions) + 1;
  return transactions[number] = {.number = number};
}

std::vector<const Transaction*> History::InCommitOrder() const {
  std::vector<const Transaction*> order;
  for (const auto& [number, transaction] : transactions) {
    if (transaction.committed) order.push_back(&transaction);
  }
  // TX-NO-WRITES: a reader may have the timestamp of a writer whose rows it has read.
  std::ranges::sort(order, {}, [](const Transaction* transaction) {
    return std::tuple(*transaction->committed, transaction->versions.empty(), transaction->number);
  });
  return order;
}

int64_t NumberIn(const NamedRow& row, const std::string& column) {
  const auto found = row.find(column);
  int64_t number = 0;
  CHECK(found == row.end() || absl::SimpleAtoi(found->second, &number));
  return number;
}

std::vector<NamedRow> RowsShownBy(const Request& request) {
  std::vector<NamedRow> rows;
  for (const workload::SqlResult& result : request.results) {
    for (const auto& values : result.rows) {
      NamedRow& row = rows.emplace_back();
      for (size_t i = 0; i < values.size(); ++i) {
        if (values[i]) row[result.columns.at(i).name] = *values[i];
      }
    }
  }
  return rows;
}

std::string Describe(const Transaction& transaction) {
  std::string text = absl::StrCat("\n  transaction ", transaction.number, ":");
  for (const Request& request : transaction.requests) {
    absl::StrAppend(&text, "\n    ", request.site, ": ",
                    absl::StrReplaceAll(request.text, {{"\n", " "}}),
                    request.error.empty() ? "" : "  -- ", request.error);
  }
  return text;
}

}  // namespace simulation::serial

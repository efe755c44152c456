#include "server/slow_statements.h"

#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "runtime/tasks/executor.h"
#include "server/sql_values.h"
#include "sql/engine/types/text/utf8.h"

namespace server {
namespace {

constexpr size_t kSlowStatementsMax = 100;

// Drops the text that could hold a password, and a last character that truncation has split.
std::string ShownQuery(std::string query) {
  const std::string keyword = "password";
  const size_t at = absl::AsciiStrToLower(query).find(keyword);
  if (at != std::string::npos) return query.substr(0, at + keyword.size()) + " ...";
  while (!sql::CheckText(query).ok()) query.pop_back();
  return query;
}

}  // namespace

std::function<void(sql::SlowStatement)> SlowStatements::Recorder() {
  return [home = &world_.loop(0), ring = ring_](sql::SlowStatement statement) {
    statement.query = ShownQuery(std::move(statement.query));
    home->Post([ring, slow = std::move(statement)] {
      if (ring->size() == kSlowStatementsMax) ring->pop_front();
      ring->push_back(slow);
    });
  };
}

std::vector<sql::Row> SlowStatements::Rows() const {
  using sql::Datum;
  std::vector<sql::Row> rows;
  for (const sql::SlowStatement& slow : *ring_) {
    rows.push_back({Datum(int64_t{world_.node().value()}), Datum(slow.user),
                    Datum(slow.application_name), ToTimestamptz(slow.started),
                    ToInterval(slow.duration), Datum(slow.query)});
  }
  return rows;
}

}  // namespace server

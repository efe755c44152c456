// Tests that isochron.transactions has one row per transaction, however many nodes report it.
#include "server/transaction_rows.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace server {
namespace {

using sql::Datum;
using sql::Row;
using ::testing::ElementsAre;

Datum Int(int64_t value) { return Datum(value); }

Row Known(const char* id, const char* state, Datum coordinator = {}) {
  return {Int(1), Datum(id), Datum(), Datum(state), Int(0), Int(0), std::move(coordinator),
          Datum()};
}

Row SessionIn(int64_t number, const char* query, Datum transaction) {
  return {Int(1), Int(number),  Datum("ada"),          Datum(""), Datum(), Datum(),
          Int(0), Datum(query), std::move(transaction)};
}

std::vector<std::string> Shown(const std::vector<Row>& rows) {
  std::vector<std::string> lines;
  for (const Row& row : rows) {
    lines.push_back(
        absl::StrCat(row[1].text(), " ", row[3].text(),
                     row[6].is_null() ? "" : absl::StrCat(" by ", row[6].integer()),
                     row[2].is_null() ? "" : absl::StrCat(", session ", row[2].integer()),
                     row[7].is_null() ? "" : absl::StrCat(": ", row[7].text())));
  }
  return lines;
}

TEST(MergeTransactions, KeepsTheMostAdvancedStateAndAddsTheSession) {
  EXPECT_THAT(
      Shown(MergeTransactions({Known("b", "open"), Known("a", "prepared", Int(3)),
                               Known("a", "open"), Known("b", "waits for a lock")},
                              {SessionIn(4, "TABLE t", Datum()), SessionIn(7, "COMMIT", Datum("a")),
                               SessionIn(8, "SELECT 1", Datum("gone"))})),
      ElementsAre("a prepared by 3, session 7: COMMIT", "b waits for a lock"));
}

}  // namespace
}  // namespace server

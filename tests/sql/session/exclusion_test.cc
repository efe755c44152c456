// Tests an exclusion constraint under writers of all isolation levels that start at the same time.
// tests/sql/logic/exclusion_races.slt has the single cases.
#include <gtest/gtest.h>

#include <cstdint>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "runtime/base/random.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"
#include "tests/walk_seeds.h"

namespace sql {
namespace {

// The lengths of the ranges vary widely, so that they lie at different levels of the index.
std::string RandomBooking(runtime::Random* random) {
  static constexpr const char* kLevels[] = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"};
  static constexpr const char* kWrites[] = {
      "INSERT INTO stays VALUES ($0, int4range($1, $2))",
      "INSERT INTO stays VALUES ($0, int4range($1, $2)) ON CONFLICT DO NOTHING",
      "UPDATE stays SET room = $0, nights = int4range($1, $2) WHERE nights @> $1 + 20",
      "DELETE FROM stays WHERE nights @> $1; INSERT INTO stays VALUES ($0, int4range($1, $2))",
      "INSERT INTO late VALUES ($0, int4range($1, $2))"};
  const uint64_t room = random->Next() % 2;
  const uint64_t start = random->Next() % 60;
  const uint64_t length = uint64_t{1} << (random->Next() % 8);
  const absl::string_view level = kLevels[random->Next() % std::size(kLevels)];
  const absl::string_view change = kWrites[random->Next() % std::size(kWrites)];
  return absl::StrCat("BEGIN ISOLATION LEVEL ", level, "; ",
                      absl::Substitute(change, room, start, start + length), "; COMMIT");
}

std::string WalkBookings(uint64_t seed) {
  constexpr int kGuests = 4, kRounds = 12;
  SqlCluster cluster(seed);
  runtime::Random random(seed);
  cluster.Run("owner", R"(CREATE EXTENSION btree_gist;
      CREATE TABLE stays (room int, nights int4range,
        EXCLUDE USING gist (room WITH =, nights WITH &&));
      CREATE TABLE late (room int, nights int4range,
        EXCLUDE USING gist (room WITH =, nights WITH &&) INITIALLY DEFERRED))");
  for (int guest = 1; guest <= kGuests; ++guest) {
    cluster.client(absl::StrCat(guest), guest);
    cluster.Run(absl::StrCat(guest), "SET isochron.isolation_levels = on");
  }
  int commits = 0;
  int conflicts = 0;
  for (int round = 0; round < kRounds; ++round) {
    for (int guest = 1; guest <= kGuests; ++guest)
      cluster.Begin(absl::StrCat(guest), RandomBooking(&random));
    for (int guest = 1; guest <= kGuests; ++guest) {
      if (!cluster.Await(absl::StrCat(guest))) return "a booking hangs";
      const absl::Status status = cluster.client(absl::StrCat(guest))->status();
      commits += status.ok() ? 1 : 0;
      conflicts += HasState(status, "23P01") ? 1 : 0;
      if (!status.ok() && !HasState(status, "23P01") && !HasState(status, "40001") &&
          !HasState(status, "40P01"))
        return ReportOf(status).message;
      cluster.Run(absl::StrCat(guest), "ROLLBACK");
    }
    // Each row overlaps only itself. The query reads no index.
    Client& owner = cluster.Run("owner", R"(
        WITH s AS MATERIALIZED (SELECT room, nights FROM stays
                                UNION ALL SELECT room + 2, nights FROM late)
        SELECT count(*) - (SELECT count(*) FROM s) FROM s a JOIN s b USING (room)
        WHERE a.nights && b.nights)");
    if (!owner.status().ok() || owner.TakeRows().at(0) != "0") return "two stays overlap";
    if (round % 4 == 3) cluster.Run("owner", "DELETE FROM stays; DELETE FROM late");
  }
  return commits >= 5 && conflicts >= 2 ? "" : "too few commits or conflicts";
}

TEST(ExclusionTest, ConcurrentWritersNeverCommitOverlappingRows) {
  tests::WalkSeeds(4, WalkBookings);
}

}  // namespace
}  // namespace sql

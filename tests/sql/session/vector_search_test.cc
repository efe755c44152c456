// Compares searches in a vector index with exact results, while others write and it is rebalanced.
// tests/sql/logic/vector_indexes.slt has the single cases.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "runtime/random.h"
#include "sql/catalog/catalog.h"
#include "sql/frame/shared/loop_shared.h"
#include "sql/types/error.h"
#include "tests/sql/session/sql_cluster.h"
#include "tests/walk_seeds.h"

namespace sql {
namespace {

class VectorWalk {
 public:
  explicit VectorWalk(uint64_t seed) : cluster_(seed), random_(seed) {}

  // Returns what went wrong, or nothing.
  std::string Run() {
    Ask("CREATE EXTENSION vector; CREATE TABLE items (id int PRIMARY KEY, v vector(3));"
        "CREATE INDEX near ON items USING hnsw (v vector_l2_ops)");
    // The first load outgrows the single leaf. The second lies far from all centroids.
    Ask(Insertion(2800, 0));
    SearchWhileRebalancingIsOff();
    PlayUntilRebalanced(0);
    Ask(Insertion(5000, 70));
    PlayUntilRebalanced(70);
    for (const std::string& row : Ask("SELECT * FROM isochron.check()")) problem_ += row;
    return problem_;
  }

 private:
  void SearchWhileRebalancingIsOff() {
    const IndexId before = IndexInForce();
    Ask("ALTER DATABASE isochron SET isochron.rebalance_vectors = off");
    Ask("SET isochron.rebalance_vectors = on");
    Search(0);
    cluster_.cluster().RunFor(std::chrono::seconds(10));
    if (IndexInForce() != before) problem_ += "a session overrules its database";
    Ask("ALTER DATABASE isochron RESET isochron.rebalance_vectors");
  }

  void PlayUntilRebalanced(int x) {
    constexpr int kRoundsMax = 25;
    const IndexId before = IndexInForce();
    for (int round = 0; IndexInForce() == before && problem_.empty(); ++round) {
      if (round == kRoundsMax) problem_ = "the index is not rebalanced";
      PlayRound(x);
      cluster_.cluster().RunFor(std::chrono::milliseconds(random_.Uniform(0, 10 * round * round)));
    }
    PlayRound(x);
  }

  void PlayRound(int x) {
    for (int node = 1; node <= 3; ++node) {
      cluster_.client(absl::StrCat(node), node);
      cluster_.Begin(absl::StrCat(node), Change());
    }
    Search(x);
    for (int node = 1; node <= 3; ++node) FinishChange(absl::StrCat(node));
  }

  std::vector<std::string> Ask(const std::string& text) {
    Client& client = cluster_.Run("main", text);
    if (!client.status().ok()) absl::StrAppend(&problem_, text, ": ", client.status().message());
    return client.TakeRows();
  }

  IndexId IndexInForce() {
    Ask("SELECT FROM items LIMIT 1");  // The node learns the newest catalog.
    const auto catalog = cluster_.database(1)->core().catalogs().LastKnown();
    return catalog->FindTable("public", "items")->FindIndex("near")->id;
  }

  std::string Insertion(int rows, int x) {
    last_id_ += rows;
    return absl::Substitute(
        "INSERT INTO items SELECT i, ARRAY[$0 + random(), random(), random()] "
        "FROM generate_series($1, $2) i",
        x, last_id_ - rows + 1, last_id_);
  }

  std::string Change() {
    static constexpr const char* kLevels[] = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"};
    const absl::string_view level = kLevels[random_.Next() % std::size(kLevels)];
    const int64_t id = random_.Uniform(1, last_id_);
    return absl::Substitute(
        "BEGIN ISOLATION LEVEL $0; $1; DELETE FROM items WHERE id = $2;"
        "UPDATE items SET v = v + '[0,0.02,0]' WHERE id BETWEEN $2 AND $2 + 5; COMMIT",
        level, Insertion(4, 0), id);
  }

  void FinishChange(const std::string& name) {
    if (!cluster_.Await(name)) problem_ += "a writer hangs";
    const absl::Status status = cluster_.client(name)->status();
    if (status.ok()) return;
    if (!HasState(status, "40001")) absl::StrAppend(&problem_, status.message());
    cluster_.Run(name, "ROLLBACK");
  }

  // In three dimensions, the leaves that a search reads have all the nearest rows.
  void Search(int x) {
    const std::string query = absl::Substitute(
        "ARRAY(SELECT id FROM items WHERE id % 2 = 0 ORDER BY (v <-> '[$0.5,0.$1,0.5]')", x,
        random_.Uniform(0, 999));
    for (const std::string& row : Ask(absl::Substitute(
             "SELECT * FROM (SELECT $0 LIMIT 5) a, $0 + 0 LIMIT 5) b) s WHERE a <> b", query)))
      problem_ += "the index and the table differ: " + row;
  }

  SqlCluster cluster_;
  runtime::Random random_;
  int last_id_ = 0;
  std::string problem_;
};

TEST(VectorSearchTest, FindsTheNearestRowsWhileTheIndexIsRebalanced) {
  tests::WalkSeeds(1, [](uint64_t seed) { return VectorWalk(seed).Run(); });
}

}  // namespace
}  // namespace sql

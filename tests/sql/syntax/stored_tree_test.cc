// Pins the bytes of stored trees: the order of members, and the numbers of kinds and options.
//
// Clusters have these bytes on disk. If the test fails, restore the order in the code. Only add to
// stored_trees.txt, where each line has a query, a tab, and its tree in hex.
#include <gtest/gtest.h>

#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/syntax/trees/resolved.h"

namespace sql::syntax {
namespace {

// A parsed tree has no types and no values.
class NoLeaves final : public LeafCoding {
 public:
  std::string Encode(const Type& /*type*/) const override { return ""; }
  std::string Encode(const Type& /*type*/, const Datum& /*value*/) const override { return ""; }
  absl::StatusOr<Type> DecodeType(absl::string_view /*bytes*/) const override { return Type(); }
  absl::StatusOr<Datum> DecodeValue(const Type& /*type*/,
                                    absl::string_view /*bytes*/) const override {
    return Datum();
  }
};

std::string HexOfTree(Tree* tree) { return absl::BytesToHexString(EncodeTree(tree, NoLeaves())); }

std::string HexAfterReading(const std::string& hex) {
  absl::StatusOr<Tree> tree = DecodeTree(absl::HexStringToBytes(hex), NoLeaves());
  return tree.ok() ? HexOfTree(&*tree) : tree.status().ToString();
}

TEST(StoredTree, QueriesKeepTheirBytes) {
  std::ifstream file(ISOCHRON_TREES);
  int lines = 0;
  for (std::string line; std::getline(file, line); ++lines) {
    const std::pair<std::string, std::string> pinned = absl::StrSplit(line, '\t');
    absl::StatusOr<std::vector<Statement>> parsed = Parse(pinned.first);
    ASSERT_TRUE(parsed.ok()) << parsed.status();
    Tree tree{.query = std::make_unique<Select>(std::move(std::get<Select>(parsed->at(0).node)))};
    EXPECT_EQ(HexOfTree(&tree), pinned.second) << pinned.first;
    EXPECT_EQ(HexAfterReading(pinned.second), pinned.second) << pinned.first;
  }
  EXPECT_GT(lines, 10);
}

TEST(StoredTree, ChangesAndResolvedNodesKeepTheirBytes) {
  Tree tree{.change = std::make_unique<ResolvedChange>()};
  ResolvedChange& change = *tree.change;
  change.kind = ResolvedChange::Kind::kDelete;
  change.assigned = {7};
  change.values.push_back(std::make_unique<Expression>(ColumnKey{.range = 8, .column = 9}, -1));
  change.values.push_back(std::make_unique<Expression>(TypedValue{}, -1));
  change.values.push_back(
      std::make_unique<Expression>(Between{nullptr, nullptr, nullptr, true}, -1));
  change.values.push_back(std::make_unique<Expression>(DefaultValue{}, -1));
  change.columns = {10};
  change.overriding = Insert::Overriding::kUserValue;
  change.conflict = ResolvedChange::Conflict::kDoUpdate;
  change.key_columns = {11};
  change.constraint = "c";
  EXPECT_EQ(
      HexOfTree(&tree),
      "030000010c02000107040119020809000118000000011a04000000010001170000010a000202010b00000163");
  static_assert(static_cast<int>(ResolvedChange::Kind::kUpdate) == 1);
  static_assert(static_cast<int>(ResolvedChange::Conflict::kDoNothing) == 1);
  static_assert(static_cast<int>(Insert::Overriding::kSystemValue) == 1);
}

// Release 0.2.0 wrote all members. This is NULL IS NULL.
TEST(StoredTree, LastMembersWithInitialValuesAreLeftOut) {
  EXPECT_EQ(HexAfterReading("03010a03000001000200000000"
                            "0000"),
            "01010a0300000100000000");
}

}  // namespace
}  // namespace sql::syntax

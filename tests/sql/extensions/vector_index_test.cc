// Tests the arithmetic on which vector indexes rely.
#include "sql/engine/expression/vectors/vector_index.h"

#include <gtest/gtest.h>

#include <bit>
#include <cmath>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "runtime/base/random.h"
#include "sql/engine/exec/scan/entry_bounds.h"
#include "sql/engine/exec/scan/scan_program.h"
#include "sql/engine/expression/batches/simd_loops.h"
#include "sql/engine/expression/vectors/clustering.h"
#include "sql/engine/expression/vectors/distances.h"
#include "sql/engine/types/format.h"
#include "sql/extensions/vectors/embedding.h"

namespace sql::vectors {
namespace {

std::vector<float> DrawPoint(size_t dimensions, runtime::Random* random, float offset = 0,
                             float scale = 1) {
  std::vector<float> point(dimensions);
  for (float& value : point)
    value = (offset + static_cast<float>(random->Uniform(-9999, 9999)) / 9999) * scale;
  return point;
}

uint32_t DigestOfSums() {
  runtime::Random random(1);
  uint32_t digest = 0;
  for (size_t dimensions = 1; dimensions < 200; ++dimensions) {
    const std::vector<float> a = DrawPoint(dimensions, &random);
    const std::vector<float> b = DrawPoint(dimensions, &random);
    const auto [scale, codes] = Quantized::Of(b);
    for (const float sum : {SquaredDistance(a, b), InnerProduct(a, b), TaxicabDistance(a, b),
                            SquaredDistance(a, scale, codes), TaxicabDistance(a, scale, codes)})
      digest = 31 * digest + std::bit_cast<uint32_t>(sum);
  }
  return digest;
}

// Stored entries depend on these bits.
TEST(VectorIndexTest, SumsAreTheSameOnEveryProcessor) {
  constexpr uint32_t kDigest = 15'589'384;
  EXPECT_EQ(DigestOfSums(), kDigest);
  const simd::BasicInstructionsOnly basic;
  EXPECT_EQ(DigestOfSums(), kDigest);
}

TEST(VectorIndexTest, SumsOfShortPointsAreExactAtTheirExtremes) {
  for (const size_t size : {1, 16, 47, 4080, 9001}) {
    const ShortPoint point = ShortPoint::Of(std::vector<float>(size, -32'000));
    const ShortPoint::Sums sums = point.SumsWith(2, std::string(size, '\x80'));
    const auto count = static_cast<double>(size);
    EXPECT_EQ(point.squares, count * 32'000 * 32'000);
    EXPECT_EQ(sums.product, count * 32'000 * 256);
    EXPECT_EQ(sums.squares, count * 256 * 256);
  }
}

TEST(VectorIndexTest, HalvesRoundToTheNearestEvenOne) {
  for (uint16_t half = 0; half < 0x7bff; ++half) {
    ASSERT_EQ(HalfOf(-FloatOfHalf(half)), half | 0x8000);
    ASSERT_EQ(HalfOf((FloatOfHalf(half) + FloatOfHalf(half + 1)) / 2), half + half % 2);
  }
}

TEST(VectorIndexTest, BinaryFormsAreReadBackUnlessTheyAreCut) {
  for (const TypeId id : {TypeId::kVector, TypeId::kHalfvec, TypeId::kSparsevec}) {
    const Datum value = *Embedding::Dense({1.5, 0, -2}).ToDatum(id);
    const std::string bytes = ToBinary({id}, value);
    EXPECT_EQ(FromBinary({id}, bytes)->text(), value.text());
    for (size_t size = 0; size < bytes.size(); ++size)
      EXPECT_FALSE(FromBinary({id}, bytes.substr(0, size)).ok());
  }
}

double TrueDistance(VectorMetric metric, FloatSpan a, FloatSpan b) {
  if (metric == VectorMetric::kL2) return std::sqrt(double{SquaredDistance(a, b)});
  if (metric == VectorMetric::kL1) return TaxicabDistance(a, b);
  if (metric == VectorMetric::kInnerProduct) return -InnerProduct(a, b);
  return 1 - InnerProduct(a, b) / std::sqrt(double{InnerProduct(a, a)} * InnerProduct(b, b));
}

void CheckLowerBounds(const char* operator_class, int dimensions, float offset, float scale) {
  runtime::Random random(2);
  const auto draw = [&] { return DrawPoint(dimensions, &random, offset, scale); };
  const auto datum = [](const std::vector<float>& point) {
    return *Embedding::Dense(point).ToDatum(TypeId::kVector);
  };
  Table table;
  table.columns.emplace_back().type = {.id = TypeId::kVector, .modifier = dimensions};
  Index index;
  index.method = IndexMethod::kHnsw;
  index.columns = {{.operator_class = operator_class}};
  const VectorIndex without_tree(table, index);
  PointSample sample;
  for (uint64_t i = 0; i < kClusteredRowsMin; ++i) sample.Add(*without_tree.PointOf(datum(draw())));
  index.centroids = *sample.Cluster();
  for (const VectorIndex& entries : {without_tree, VectorIndex(table, index)}) {
    for (int i = 0; i < 100; ++i) {
      const std::vector<float> row = draw();
      const std::vector<float> wanted = i % 10 == 0 ? row : draw();
      VectorTarget target = *VectorTarget::Of(&entries, datum(wanted));
      std::string stored;
      const LeafTarget& from_home = target.From(entries.Place(datum(row), &stored));
      ASSERT_LE(from_home.LeastDistance(stored), TrueDistance(entries.metric(), row, wanted))
          << operator_class << " " << dimensions << " " << offset << " " << scale;
    }
  }
}

TEST(VectorIndexTest, EntriesNeverOverstateADistance) {
  for (const char* name :
       {"vector_l2_ops", "vector_ip_ops", "vector_cosine_ops", "vector_l1_ops"}) {
    for (const int dimensions : {2, 45}) {
      CheckLowerBounds(name, dimensions, 0, 1e-10F);
      CheckLowerBounds(name, dimensions, 1e4, 1);
      CheckLowerBounds(name, dimensions, 1, 1e12F);
    }
  }
}

TEST(VectorIndexTest, AnotherNodeComputesTheSameBounds) {
  runtime::Random random(3);
  const auto draw = [&] {
    return *Embedding::Dense(DrawPoint(9, &random)).ToDatum(TypeId::kVector);
  };
  Table table;
  table.columns.emplace_back().type = {.id = TypeId::kVector, .modifier = 9};
  Index index;
  index.method = IndexMethod::kHnsw;
  index.columns = {{.operator_class = "vector_ip_ops"}};
  const VectorIndex entries(table, index);
  VectorTarget target = *VectorTarget::Of(&entries, draw());
  std::string stored;
  const LeafTarget& from_home = target.From(entries.Place(draw(), &stored));
  const size_t leaf = GrownLeaves::kFirstNumber;
  const txn::Key prefix = entries.PrefixOf(leaf);
  const txn::ScannedRow of_other_home{prefix + "b", VectorIndex::HomeEntry{1, stored}.Moved()};
  const std::string bytes = EntryBounds({prefix}, {from_home}, 1e9).ToBytes();
  const txn::ScannedRow of_other_leaf{entries.PrefixOf(leaf + 1) + "c", of_other_home.value};
  const std::vector<txn::ScannedRow> output =
      (*ScanProgram::Read(bytes))
          ->Run({{prefix + "a", VectorIndex::HomeEntry{0, stored}.Moved()},
                 of_other_home,
                 of_other_leaf});
  ASSERT_EQ(output.size(), 2);
  EXPECT_EQ(output[0], of_other_home);
  std::map<std::string, double> bounds;
  const auto note = [&](double least, absl::string_view row) { bounds[std::string(row)] = least; };
  EXPECT_EQ(*EntryBounds::Unpack(output[1].value, note), 1);
  EXPECT_EQ(bounds, (std::map<std::string, double>{{"a", from_home.LeastDistance(stored)}}));
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(ScanProgram::Read(bytes.substr(0, size)).ok());
}

TEST(VectorIndexTest, ASampleKeepsToItsMemory) {
  for (const size_t bytes_max : {8 << 10, 100 << 10}) {
    PointSample sample(bytes_max);
    for (int i = 0; i < 50'000; ++i) sample.Add({static_cast<float>(i), 2});
    EXPECT_EQ(sample.bytes(), bytes_max);
    const auto tree = *sample.Cluster();
    EXPECT_GT(tree->rows, 49'900);
  }
}

TEST(VectorIndexTest, EqualVectorsShareALeafThatExpectsThemAll) {
  PointSample sample;
  for (int i = 0; i < 5000; ++i) sample.Add({1, 2});
  const auto tree = *sample.Cluster();
  ASSERT_EQ(tree->leaves.size(), 1);
  EXPECT_EQ(tree->rows, 5000);
  for (size_t size = 0; size < tree->stored.size(); ++size)
    EXPECT_FALSE(CentroidTree::Decode(tree->stored.substr(0, size)).ok());
}

}  // namespace
}  // namespace sql::vectors

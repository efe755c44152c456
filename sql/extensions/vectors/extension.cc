#include "sql/extensions/vectors/extension.h"

#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/vectors/vector_index.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/type_record.h"
#include "sql/extensions/vectors/embedding.h"

namespace sql {
namespace {

struct MetricName {
  absl::string_view name;
  VectorMetric metric;
  bool for_bits = false;
  bool in_ivfflat = true;
};
constexpr MetricName kMetricNames[] = {
    {"l2", VectorMetric::kL2},
    {"ip", VectorMetric::kInnerProduct},
    {"cosine", VectorMetric::kCosine},
    {"l1", VectorMetric::kL1, /*for_bits=*/false, /*in_ivfflat=*/false},
    {"hamming", VectorMetric::kHamming, /*for_bits=*/true},
    {"jaccard", VectorMetric::kJaccard, /*for_bits=*/true, /*in_ivfflat=*/false},
};

// The classes get the OIDs from `oid` on.
void AddVectorClasses(TypeId id, absl::string_view type_name, uint32_t oid,
                      ExtensionRegistrar* to) {
  for (const MetricName& each : kMetricNames) {
    if (each.for_bits != (id == TypeId::kBit)) continue;
    IndexClass added{.name = absl::StrCat(type_name, "_", each.name, "_ops"),
                     .method = IndexMethod::kHnsw,
                     .type = {id},
                     .is_default = false,
                     .extension = "vector",
                     .entries = IndexClass::Entries::kByTerms,
                     .terms = 0,
                     .oid = oid++,
                     .metric = each.metric};
    to->Add(added);
    if (!each.in_ivfflat || id == TypeId::kSparsevec) continue;
    added.method = IndexMethod::kIvfflat;
    added.is_default = id == TypeId::kVector && each.metric == VectorMetric::kL2;
    added.oid = oid++;
    to->Add(added);
  }
}

std::vector<float> ElementsOfEmbedding(TypeId type, const Datum& value) {
  return Embedding::Of(type, value).values;
}

}  // namespace

void RegisterVectors(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "vector",
                    .version = "0.8.1",
                    .comment = "vectors, their distances, and indexes for the nearest ones",
                    .since = runtime::Level::k3});
  to->Add(VectorTypes());
  to->Add(FunctionTable{
      .subject = "Extension vector", .entries = EmbeddingFunctions(), .extension = "vector"});
  to->Add(EmbeddingCasts());
  // The limits are pgvector's, so that PostgreSQL can load a dump.
  to->Add(PointSource{TypeId::kVector, 2000, DimensionsOf, ElementsOfEmbedding});
  to->Add(PointSource{TypeId::kHalfvec, 4000, DimensionsOf, ElementsOfEmbedding});
  to->Add(PointSource{TypeId::kSparsevec, 0, DimensionsOf, ElementsOfEmbedding});
  AddVectorClasses(TypeId::kVector, "vector", 10'320, to);
  AddVectorClasses(TypeId::kHalfvec, "halfvec", 10'327, to);
  AddVectorClasses(TypeId::kSparsevec, "sparsevec", 10'334, to);
  AddVectorClasses(TypeId::kBit, "bit", 10'338, to);
}

}  // namespace sql

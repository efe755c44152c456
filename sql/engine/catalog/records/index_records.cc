#include "sql/engine/catalog/records/index_records.h"

#include <cstdint>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/buckets.h"
#include "sql/engine/catalog/objects/centroid_tree.h"

namespace sql {

void EncodeIndexLists(const Index& index, isochron::sql::Index* out) {
  for (const RepeatedColumn& again : index.repeated) {
    isochron::sql::RepeatedColumn* const out_column = out->add_repetitions();
    out_column->set_source(static_cast<uint32_t>(again.source));
    out_column->set_included(again.included);
    out_column->set_place(static_cast<uint32_t>(again.place));
    out_column->set_descending(again.order.descending);
    out_column->set_nulls_first(again.order.nulls_first);
    out_column->set_operator_class(again.operator_class);
  }
  for (const KeyLibrary& library : index.libraries) {
    isochron::sql::KeyLibrary* const out_library = out->add_libraries();
    out_library->set_kind(static_cast<uint32_t>(library.kind));
    out_library->set_part(library.part);
    out_library->set_fingerprint(library.fingerprint);
  }
  if (index.centroids != nullptr) {
    out->set_centroids(index.centroids->stored);
    out->set_recall(index.centroids->measure);
  }
  for (const auto& [name, value] : index.parameters) {
    isochron::sql::IndexParameter* const out_parameter = out->add_parameters();
    out_parameter->set_name(name);
    out_parameter->set_value(value);
  }
}

absl::Status DecodeIndexLists(const isochron::sql::Index& in, Index* index) {
  for (const isochron::sql::RepeatedColumn& again : in.repetitions()) {
    if (again.source() >= index->columns.size() + (again.included() ? index->include.size() : 0))
      return absl::DataLossError("an index repeats a column that it lacks");
    index->repeated.push_back({again.source(),
                               again.included(),
                               again.place(),
                               {again.descending(), again.nulls_first()},
                               again.operator_class()});
  }
  for (const isochron::sql::KeyLibrary& library : in.libraries()) {
    if (library.kind() > static_cast<uint32_t>(KeyLibrary::Kind::kTimeZone))
      return absl::DataLossError("an index names an unknown library");
    index->libraries.push_back(
        {static_cast<KeyLibrary::Kind>(library.kind()), library.part(), library.fingerprint()});
  }
  if (!in.centroids().empty()) {
    ASSIGN_OR_RETURN(index->centroids, CentroidTree::Decode(in.centroids(), in.recall()));
  }
  for (const isochron::sql::IndexParameter& parameter : in.parameters())
    index->parameters.emplace_back(parameter.name(), parameter.value());
  if (const uint32_t buckets = BucketsOf(*index); buckets > kBucketsMax)
    return absl::DataLossError("an index has too many buckets");
  return absl::OkStatus();
}

}  // namespace sql

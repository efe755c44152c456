// Model: a consistency model, defined by the anomalies that it forbids.
#ifndef WORKLOAD_CHECKER_MODEL_H_
#define WORKLOAD_CHECKER_MODEL_H_

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "workload/checker/cycles.h"
#include "workload/checker/graph.h"

namespace checker {

struct Model {
  const char* name;
  const char* promise;  // A description of the guarantee, for reports.
  CycleClass mildest;   // The mildest class of cycle that the model forbids.
  Level order;          // The order of transactions that the model guarantees.
  bool forbids_lost_update;
  bool forbids_dirty_reads;  // Dirty reads are the anomalies G1a and G1b.

  // Returns true if the model forbids the named anomaly. Not for cycles.
  bool Forbids(absl::string_view anomaly) const;
};

// Returns all models, strictest first.
absl::Span<const Model> Models();
// Returns null if no model has this name.
const Model* FindModel(absl::string_view name);
// The model that Isochron guarantees, also called external consistency.
const Model& StrictSerializable();

}  // namespace checker

#endif  // WORKLOAD_CHECKER_MODEL_H_

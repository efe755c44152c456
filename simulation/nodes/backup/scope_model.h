// ScopeModel: the tables that a schedule must back up, with their rows, and random changes of them.
#ifndef SIMULATION_NODES_BACKUP_SCOPE_MODEL_H_
#define SIMULATION_NODES_BACKUP_SCOPE_MODEL_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "runtime/base/random.h"

namespace simulation {

class ScopeModel {
 public:
  // Creates the tables of the initial model. It may run twice.
  static std::string Creation();

  // Insert() and Reshape() change the model, and return the statements that change the tables in
  // the same way. `step` is new in each call.
  std::string Insert(size_t step);
  std::string Reshape(size_t step, runtime::Random* random);
  // Drops a table that the scope names. It may be called once.
  std::string Drop();
  // Makes the present names those of the scope, and returns them as the text of an array.
  std::string TakePresentNames();

  // Returns the rows of each table, by its name without the schema.
  std::map<std::string, std::string> Contents() const;

 private:
  struct Member {
    std::string path() const { return schema + "." + name; }

    std::string schema;
    std::string name;
    std::string given;  // The name in the scope that it had last, if any.
    std::vector<size_t> rows = {};
  };

  // A partitioned table and its partition come first.
  static constexpr size_t kParent = 0;
  static constexpr size_t kPartition = 1;

  std::vector<Member> members_ = {{"public", "p", "public.p"},
                                  {"public", "part", ""},
                                  {"public", "a", "public.a"},
                                  {"public", "b", "public.b"}};
  bool attached_ = true;
};

}  // namespace simulation

#endif  // SIMULATION_NODES_BACKUP_SCOPE_MODEL_H_

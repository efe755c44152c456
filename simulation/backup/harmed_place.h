// HarmedPlace: a directory for backups that all nodes share, and the harms that it can suffer.
//
// Concurrency: the universe's thread. It outlives the stores that it opens.
#ifndef SIMULATION_BACKUP_HARMED_PLACE_H_
#define SIMULATION_BACKUP_HARMED_PLACE_H_

#include <map>
#include <memory>
#include <string>

#include "runtime/object_store.h"
#include "runtime/random.h"
#include "runtime/strong_id.h"

namespace simulation {

class HarmedPlace {
 public:
  using Files = std::map<std::string, std::string>;
  // These last until they are set back.
  struct Faults {
    runtime::NodeId unmounted = {};  // This node sees a directory on its own disk instead.
    bool full = false;
    bool keeps_files = false;  // It refuses to delete.
  };

  // Returns the place as the calling node sees it.
  std::shared_ptr<runtime::ObjectStore> Open();
  Faults& faults() { return faults_; }

  // These harm a finished backup of the newest chain, and return whether there was one.
  bool DeleteBackup(runtime::Random* random);
  bool DeleteFile(runtime::Random* random);
  bool FlipBit(runtime::Random* random);
  // Every later read of a manifest fails with an error that looks as if it may pass.
  bool SpoilSector(runtime::Random* random);
  // No later harm strikes the chains that have begun so far.
  void SparePresentChains();
  // Whether a node has written to the directory on its own disk.
  bool has_stray_files() const { return !stray_.empty(); }

 private:
  // Returns the name of a file, or "".
  std::string DrawFile(runtime::Random* random) const;

  Files files_;
  Files stray_;
  Faults faults_;
  std::string spared_;  // The newest folder that is spared.
};

}  // namespace simulation

#endif  // SIMULATION_BACKUP_HARMED_PLACE_H_

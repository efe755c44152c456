// HarmedPlace: a directory for backups that all nodes share, and the harms that it can suffer.
//
// Concurrency: the universe's thread. It outlives the stores that it opens.
#ifndef SIMULATION_NODES_BACKUP_HARMED_PLACE_H_
#define SIMULATION_NODES_BACKUP_HARMED_PLACE_H_

#include <map>
#include <memory>
#include <string>

#include "runtime/base/random.h"
#include "runtime/base/strong_id.h"
#include "runtime/world/object_store.h"

namespace simulation {

class HarmedPlace {
 public:
  using Files = std::map<std::string, std::string>;
  // Each fault lasts until the scenario clears it.
  struct Faults {
    runtime::NodeId unmounted = {};  // This node sees a directory on its own disk instead.
    bool full = false;
    bool keeps_files = false;  // It refuses to delete.
  };

  // The URL of a backup's copy is this text and the backup's name. The copy is made when the
  // backup gets its manifest. It has that backup, and the place as it was when the backup began.
  // So it has all harms that the job could have found, and no later harm or expiry.
  static constexpr char kCopies[] = "/copies/";

  // Returns a copy, or for any other URL the place as the calling node sees it.
  std::shared_ptr<runtime::ObjectStore> Open(const std::string& url);
  Faults& faults() { return faults_; }

  // The next five functions harm a finished backup of the newest chain. They return false if there
  // is none.
  bool DeleteBackup(runtime::Random* random);
  bool DeleteFile(runtime::Random* random);
  bool FlipBit(runtime::Random* random);
  // Flips a bit, but leaves the file's stamp as it is. No job must find that at once, so the
  // copies get the intact file.
  bool Rot(runtime::Random* random);
  // Every later read of a manifest fails with an error that looks as if it may pass.
  bool SpoilSector(runtime::Random* random);
  // No later harm strikes the chains that have begun so far.
  void SparePresentChains();
  // Whether a node has written to the directory on its own disk.
  bool has_stray_files() const { return !stray_.empty(); }

 private:
  class View;

  // Called after a node has written a file to the place.
  void NoteWrite(const std::string& name);
  // Returns the name of a file, or "".
  std::string DrawFile(runtime::Random* random) const;

  Files files_;
  Files stray_;
  Files before_rot_;                    // The intact content of each rotten file.
  std::map<std::string, Files> begun_;  // The place at the start of each unfinished backup.
  std::map<std::string, Files> copies_;
  Faults faults_;
  std::string spared_;  // The newest folder that is spared.
};

}  // namespace simulation

#endif  // SIMULATION_NODES_BACKUP_HARMED_PLACE_H_

// SimulatedDisk: the disk of one simulated machine. A crash loses or tears unsynced data.
//
// Model:       a prefix of each file is durable. Creations, renames and deletions go into one
//              journal and become durable in order, as on ext4 and xfs. Syncing a file makes its
//              bytes durable, and the journal up to its creation. Syncing a MANIFEST makes the
//              whole journal durable, because LevelDB's POSIX Env also syncs the directory. The
//              bytes of a failed sync never become durable, even if later syncs succeed, as on
//              Linux.
// Crash:       a random prefix of each file's unsynced data survives, possibly with a garbled or
//              zeroed tail. So does a random prefix of the journal. In some crashes only the
//              process dies, and all its writes survive.
// Windows:     operations inside RunInWindow() are visible to the program immediately, but are
//              final only when their virtual time has passed and Commit() is called. A crash in
//              between picks a random operation of the window and undoes all later ones.
// LevelDB:     its background work is queued (see SimulatedEnv) and run by RunBackgroundWork(),
//              never inside the call that scheduled it.
// Lifetime:    as long as the machine. Each incarnation has its own Env.
#ifndef RUNTIME_SIMULATED_SIMULATED_DISK_H_
#define RUNTIME_SIMULATED_SIMULATED_DISK_H_

#include <leveldb/status.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/base/random.h"
#include "runtime/simulated/recorder.h"

namespace simulated {

struct DiskOptions {
  uint64_t capacity_bytes = uint64_t{1} << 40;
  // The cost of operations in virtual time.
  Duration operation_time = 2us;
  Duration sync_min = 80us;
  Duration sync_mean = 40us;  // The mean of an exponential delay that is added to sync_min.
  int64_t bytes_per_second = 1'000'000'000;
  // Whether the torn tail of a MANIFEST may hold garbage too. LevelDB 1.23 then refuses to open
  // the store; this is for scenarios about a node that has lost its disk.
  bool garble_manifest = false;
};

// The disk faults to inject. Probabilities are per operation.
struct DiskFaults {
  double read_error = 0;
  double write_error = 0;
  double sync_error = 0;
  // The probability that a read returns one flipped bit. The file stays intact.
  double read_flip = 0;
  // If this is n > 0, the nth operation from now fails.
  uint64_t fail_at = 0;
  // The next sync fails.
  bool fail_next_sync = false;
  // Selects the paths that cannot be opened, read or listed, and the text of their errno.
  std::function<bool(const std::string&)> unreadable = nullptr;
  std::string unreadable_error = "Input/output error";
  // Is asked at each read whether it returns zeros. The file stays intact.
  std::function<bool(const std::string&)> reads_zeros = nullptr;
};

struct DiskCounts {
  uint64_t operations = 0;
  uint64_t syncs = 0;
  uint64_t errors = 0;
  uint64_t flipped_bits = 0;
  uint64_t torn_files = 0;
  uint64_t background_runs = 0;
};

class SimulatedDisk {
 public:
  static constexpr uint64_t kNever = ~uint64_t{0};

  // A file's content, shared by its directory entry and its open handles.
  struct File {
    struct Mark {
      uint64_t sequence;
      size_t size;
    };
    std::string data;
    size_t durable_size = 0;
    // The sequence number of the file's creation. A sync makes the journal durable up to here.
    uint64_t created = 0;
    // The sequence number of the first failed sync. Later syncs have no effect.
    uint64_t sync_failed_at = kNever;
    // The file's size after each append beyond durable_size.
    std::vector<Mark> appended;
  };
  using FilePtr = std::shared_ptr<File>;

  // The result of RunInWindow(). Pass `end` to Commit() after `cost` of virtual time.
  struct Window {
    uint64_t end = 0;
    Duration cost{};
  };

  SimulatedDisk(Recorder* recorder, NodeId node, DiskOptions options, uint64_t seed);
  SimulatedDisk(const SimulatedDisk&) = delete;
  SimulatedDisk& operator=(const SimulatedDisk&) = delete;

  // Fault injection.
  DiskFaults& faults() { return faults_; }
  void SetCapacity(uint64_t bytes) { options_.capacity_bytes = bytes; }
  // Delays all syncs until `length` from now.
  void Stall(Duration length);
  // Flip one stored bit of the given file or of a random file. Return false if there is none.
  bool FlipBit(const std::string& path, uint64_t bit);
  bool FlipRandomBit();
  // Erases all files, as if the disk was replaced.
  void Wipe();

  const DiskOptions& options() const { return options_; }
  const DiskCounts& counts() const { return counts_; }
  uint64_t used_bytes() const { return used_bytes_; }
  std::vector<std::string> Paths() const;

  // Applies the data loss of a crash. The node must close all Envs first (SimulatedEnv::Close).
  void Crash();
  template <typename Work>
  Window RunInWindow(Work&& work) {
    OpenWindow();
    work();
    return CloseWindow();
  }
  void Commit(uint64_t window_end);

  // LevelDB's background work.
  void Schedule(void (*function)(void* argument), void* argument);
  void RunBackgroundWork();
  bool has_background_work() const { return !background_.empty(); }
  // Called inside a LevelDB call at a point where LevelDB holds no mutex. May run the background
  // work, and always does if the previous such point skipped it.
  void MayRunBackgroundWork();
  // `scheduled` is called when the first piece of background work was queued.
  void SetBackgroundListener(std::function<void()> scheduled) { scheduled_ = std::move(scheduled); }

  // File operations that SimulatedEnv and its files call.
  leveldb::Status Create(const std::string& path, FilePtr* file);
  leveldb::Status Open(const std::string& path, FilePtr* file);
  bool Exists(const std::string& path) const { return names_.contains(path); }
  leveldb::Status CheckReadable(const std::string& path);
  std::vector<std::string> Children(const std::string& directory) const;
  leveldb::Status Remove(const std::string& path);
  leveldb::Status Rename(const std::string& from, const std::string& to);
  leveldb::Status MakeDirectory(const std::string& path);
  leveldb::Status RemoveDirectory(const std::string& path);
  leveldb::Status Append(const std::string& path, const FilePtr& file, absl::string_view data);
  leveldb::Status Sync(const std::string& path, const FilePtr& file);
  // Copies up to `size` bytes from `offset` to `scratch`.
  leveldb::Status Read(const std::string& path, const FilePtr& file, uint64_t offset, size_t size,
                       char* scratch, size_t* read);
  void Spend(Duration cost) { cost_ += cost; }
  Recorder& recorder() { return recorder_; }
  NodeId node() const { return node_; }

 private:
  // Maps each path to its file, or to null for a directory.
  using Names = std::map<std::string, FilePtr>;
  struct DirectoryChange {
    enum class Kind { kAdd, kRemove, kRename };
    uint64_t sequence;
    Kind kind;
    std::string path;
    std::string target;  // The new path, for kRename.
    FilePtr file;        // The new file, for kAdd.
  };
  struct SyncPoint {
    uint64_t sequence;
    FilePtr file;
    size_t size;
    uint64_t journal_up_to;
  };
  enum class Operation { kRead = 1, kWrite, kSync, kDirectory };

  static void Apply(const DirectoryChange& change, Names* names);
  leveldb::Status Begin(Operation operation, absl::string_view path);
  bool DrawError(Operation operation);
  leveldb::Status CheckParent(const std::string& path) const;
  void Change(DirectoryChange change);
  void Release(const std::string& path);
  void OpenWindow();
  Window CloseWindow();
  void MakeDurable(const SyncPoint& point);
  void MakeJournalDurable(uint64_t up_to);
  Duration DrawSyncTime();
  // The steps of Crash().
  void CutJournal(uint64_t cut, bool power_lost);
  void CutFile(const std::string& path, File* file, uint64_t cut, bool power_lost);
  void Tear(const std::string& path, File* file);

  Recorder& recorder_;
  const NodeId node_;
  DiskOptions options_;
  DiskFaults faults_;
  DiskCounts counts_;
  runtime::Random random_;

  Names names_;                          // The paths that the program sees.
  Names durable_names_;                  // The paths that are certain to survive a power loss.
  std::deque<DirectoryChange> journal_;  // The changes from durable_names_ to names_.
  uint64_t used_bytes_ = 0;

  uint64_t sequence_ = 0;        // Numbers the operations that change the disk.
  uint64_t committed_ = 0;       // Operations up to this number are final. At most sequence_.
  std::deque<SyncPoint> syncs_;  // The syncs that are not final yet (after `committed_`).
  bool in_window_ = false;
  Duration cost_{};
  MonotonicTime stalled_until_;

  std::deque<std::pair<void (*)(void*), void*>> background_;
  std::function<void()> scheduled_;
  bool running_background_ = false;
  bool background_was_passed_over_ = false;
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_SIMULATED_DISK_H_

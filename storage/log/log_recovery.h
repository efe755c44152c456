// RecoverLog: reads a log directory at startup. It blocks on the disk and changes nothing.
#ifndef STORAGE_LOG_LOG_RECOVERY_H_
#define STORAGE_LOG_LOG_RECOVERY_H_

#include <leveldb/env.h>

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/log/log_committer.h"
#include "storage/log/log_index.h"
#include "storage/log/log_scan.h"
#include "storage/log/log_segment.h"

namespace storage {

struct RecoveredLog {
  // Indexes all batches but the last, which is the `tail`. The tail may have reached only the page
  // cache before the process died, so it must be rewritten before it counts as durable.
  LogIndex index;
  LogIndex::Metas metas;
  LogTail tail;
  // The number of corrupt copies with an intact twin, and the newest segment with one (0 if none).
  int bad_copies = 0;
  SegmentNumber clean_through = 0;
  // Files to remove once the tail is durable.
  LogFiles leftovers;
};

// Fails with DATA_LOSS, FAILED_PRECONDITION or UNAVAILABLE; see LogStore::Open().
absl::StatusOr<RecoveredLog> RecoverLog(leveldb::Env* files, const std::string& directory);

// A segment's bytes and their scan. Loading rereads corrupt data, since the error may be transient.
struct LoadedSegment {
  SegmentBytes bytes;
  SegmentScan scan;
};
absl::StatusOr<LoadedSegment> LoadSegment(leveldb::Env* files, const std::string& directory,
                                          SegmentNumber segment,
                                          std::optional<uint64_t> end_sequence);

}  // namespace storage

#endif  // STORAGE_LOG_LOG_RECOVERY_H_

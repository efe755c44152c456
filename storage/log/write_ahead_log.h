// Checks and truncates LevelDB's write-ahead logs before LevelDB opens them.
//
// After a bad record, LevelDB either continues, which leaves a hole, or with paranoid checks
// refuses to open, although any crash can tear the last record. So the logs are first truncated at
// the first bad record, and later log files are removed. LevelDB then recovers a prefix of the
// writes, with paranoid checks enabled.
#ifndef STORAGE_LOG_WRITE_AHEAD_LOG_H_
#define STORAGE_LOG_WRITE_AHEAD_LOG_H_

#include <leveldb/env.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace storage {

// Returns the length of the longest prefix of `log` that consists of intact records.
size_t CleanLogPrefix(absl::string_view log);

// The intact records of a write-ahead log or a MANIFEST, which have the same framing.
struct IntactRecords {
  std::vector<std::string> records;
  size_t prefix = 0;  // The number of records before the first damage.
  bool clean = true;  // Whether the file has only intact records.
};
IntactRecords ReadIntactRecords(absl::string_view log);

// Truncates the logs of a closed LevelDB directory, and counts the removed bytes in `*dropped`. A
// crash leaves no hole, and the next call finishes the work.
leveldb::Status CutWriteAheadLogs(leveldb::Env* files, const std::string& directory,
                                  uint64_t* dropped);

// Reads until two reads agree, because wrong bytes could pass for a torn write (PX-PASSING). After
// a read error, `content` holds the bytes before it.
leveldb::Status ReadWholeFile(leveldb::Env* files, const std::string& path, std::string* content);

}  // namespace storage

#endif  // STORAGE_LOG_WRITE_AHEAD_LOG_H_

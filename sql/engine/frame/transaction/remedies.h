// The hints that tell a client how to avoid a lock conflict.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_REMEDIES_H_
#define SQL_ENGINE_FRAME_TRANSACTION_REMEDIES_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "sql/engine/frame/transaction/block_log.h"

namespace sql {

enum class Remedy : uint8_t {
  kLockInOrder,    // Only writes and explicit locks have met.
  kReadForUpdate,  // The block has read a table with shared locks, and has then written it.
  kReadOnly,       // The block has written nothing.
  kReadCommitted,  // The block has read tables that it does not write.
  kIdleReader,     // The statement waits for the shared lock of an idle block.
};

// Chooses for a serializable block, whose step `failed` follows those of `log`.
Remedy RemedyForBlock(BlockLog* log, const LoggedStep& failed);

// Returns the sentences for a hint.
std::string DescribeRemedy(Remedy remedy, absl::string_view database);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_REMEDIES_H_

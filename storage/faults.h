// The two storage faults that have their own error for clients.
//
// On its way to a client an error crosses nodes and may be logged as the reason of an abort. Only
// its text survives that, so each fault is recognized by a fixed phrase. A commit with an unknown
// outcome is neither fault, whatever its cause.
#ifndef STORAGE_FAULTS_H_
#define STORAGE_FAULTS_H_

#include "absl/status/status.h"
#include "absl/strings/match.h"

namespace storage {

inline constexpr char kDiskFullPhrase[] = "writes are refused because the disk is full";
inline constexpr char kOnlyCopyPhrase[] = "the only copy is damaged";
// A read may be repeated after this one, because another replica may supply the rows.
inline constexpr char kMendingPhrase[] = "damaged rows are being fetched from another replica";
// Clients never get this one. It tells a node's readiness from the other failures of its host.
inline constexpr char kNoRowsPhrase[] = "no leader and no rows on this node";

inline bool IsDiskFull(const absl::Status& error) {
  return !absl::IsUnknown(error) && absl::StrContains(error.message(), kDiskFullPhrase);
}

// The rows cannot be read until an operator acts. A retry does not help.
inline bool IsOnlyCopyDamaged(const absl::Status& error) {
  return !absl::IsUnknown(error) && absl::StrContains(error.message(), kOnlyCopyPhrase);
}

inline bool IsBeingMended(const absl::Status& error) {
  return absl::IsUnavailable(error) && absl::StrContains(error.message(), kMendingPhrase);
}

}  // namespace storage

#endif  // STORAGE_FAULTS_H_

// Validity: tells a session that what it has checked before still holds.
//
// Whether a cached plan is right, and whether the user may run it, depends on the catalog, the
// session's settings, which include its role, and the statistics. A stamp is a number for one state
// of all these. A plan or a prepared statement keeps the stamp under which it has passed its
// checks, and needs none while the session has that stamp. Sessions of a loop that see the same
// have the same stamp.
//
// The stamp 0 equals no other. It is that of rare cases, which are always checked: reads of the
// past, the catalog of a schema change, triggers, code that runs as its owner, and guests.
//
// Owner:       the SessionState.
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_FRAME_VALIDITY_H_
#define SQL_ENGINE_FRAME_VALIDITY_H_

#include <cstdint>
#include <memory>
#include <string>

#include "sql/engine/catalog/catalog.h"
#include "sql/engine/frame/settings/settings.h"

namespace sql {

class Frame;

class Validity {
 public:
  // Returns the stamp for the frame's catalog, or 0 if anything has changed since Renew().
  uint64_t StampOf(const Frame& frame) const;
  // The same, but it is also 0 unless a lease says that the next query will get that catalog.
  uint64_t StampOfNextQuery(const Frame& frame) const;
  // Returns the stamp after a change. The frame must have passed CheckIdentity().
  uint64_t Renew(const Frame& frame);

 private:
  uint64_t stamp_ = 0;
  // What it stands for.
  std::shared_ptr<const Catalog> catalog_;
  Settings::Mark settings_;
  std::string temporary_schema_;
  uint64_t sizes_version_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_VALIDITY_H_

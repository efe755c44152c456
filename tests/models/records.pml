// SC-COMMENT, SC-RIGHTS: changes that share a record but make no new revision do not undo each
// other, and a statement in an old snapshot obeys an acknowledged REVOKE.
// Bounds: one table, one ALTER TABLE, one COMMENT, 2 REVOKEs, one reader.
#include "common.inc"
mtype = {
  keep_comment,  // A change writes the comments that others have committed meanwhile.
  keep_acl,      // It does the same with the ACLs.
  acl_conflict,  // Of two concurrent changes of one ACL, the later aborts.
  newest         // Rights come from a catalog that is as new as the statement.
}

byte acl = 3, revoked;  // A bit for each of two roles.
bool comment, commented;

active [2] proctype revoke() {
  byte seen;
  seen = acl;
  atomic { acl == seen || WITHOUT(acl_conflict) -> acl = seen & ~(1 << _pid) }
  revoked = revoked | 1 << _pid
}

active proctype comment_on() { comment = true; commented = true }

active proctype alter_table() {
  byte seen_acl;
  bool seen_comment;
  atomic { seen_acl = acl; seen_comment = comment }
  atomic {
    acl = (WITH(keep_acl) -> acl : seen_acl);
    comment = (WITH(keep_comment) -> comment : seen_comment)
  }
  commented -> assert(comment)
}

active proctype reader() {
  byte snapshot, acknowledged;
  snapshot = acl;
  acknowledged = revoked;  // A later statement of the block begins.
  assert(((WITH(newest) -> acl : snapshot) & acknowledged) == 0)
}

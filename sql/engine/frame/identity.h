// A session's identity: the role that logged in, the session user and the current user.
//
// The last two are settings. The right to them is checked wherever they are set. It may be revoked
// later, so each statement also passes the gate, UseRightsInForce(), when it gets its catalog:
//
// - a query in QueryRun::Open(),
// - the work of another step in Frame::UseCatalogOfTransaction() or UseCatalogWithRoles(),
// - work outside a step in SettleRights(). Each command declares its way (commands/commands.cc).
#ifndef SQL_ENGINE_FRAME_IDENTITY_H_
#define SQL_ENGINE_FRAME_IDENTITY_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

// Notes what the catalog of the login says about the session's role. Fails with 42501 if the client
// has asked for a setting that the role may not change, or for a role that it may not become.
absl::Status NoteLogin(const std::shared_ptr<const Catalog>& catalog, SessionState* session);

// LoadCatalog(), and then the gate. A catalog from LoadCatalog() alone serves only to name things.
runtime::Task<absl::Status> SettleRights(Frame* frame);
// The gate: UsePresentRights(), CheckIdentity(), and the right to read the past if the frame does.
runtime::Task<absl::Status> UseRightsInForce(Frame* frame);
// If the frame's catalog is a snapshot's, gives it the rights of the present (SC-RIGHTS).
runtime::Task<absl::Status> UsePresentRights(Frame* frame);
// Ends the session if its role is gone. Fails with 42501 if it may no longer be its current user.
absl::Status CheckIdentity(const Frame& frame);

// Fails with 42501 if the frame reads the past, and must not use this old view or routine.
absl::Status CheckOldCode(const Frame& frame, ObjectId object);
// Fails with 42501 if the value is a read time that the user of the catalog's scope may not choose.
absl::Status CheckRightToReadAt(const Catalog& catalog, const std::string& name,
                                const std::string& value);

// Whether SetAsUser() needs the frame to have the newest catalog, with its roles.
bool SettingNeedsRoles(const Frame& frame, const std::string& name,
                       const std::optional<std::vector<std::string>>& values);
// Fails with 42501 unless the frame's user may give the setting these values.
absl::Status CheckRightToSet(const Frame& frame, const std::string& name,
                             const std::optional<std::vector<std::string>>& values);
// Settings::Set() for SET and set_config(), after CheckRightToSet().
absl::Status SetAsUser(const Frame& frame, const std::string& name,
                       const std::optional<std::vector<std::string>>& values, bool local);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_IDENTITY_H_

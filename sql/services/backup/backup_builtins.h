// The functions of schema isochron that back up and restore, and the view isochron.backups.
#ifndef SQL_SERVICES_BACKUP_BACKUP_BUILTINS_H_
#define SQL_SERVICES_BACKUP_BACKUP_BUILTINS_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/plan/system_view.h"

namespace sql {

// Only a node may list these: they need a BackupService among the objects of its Services.
FunctionTable BackupFunctions();
SystemViews BackupViews();

}  // namespace sql

#endif  // SQL_SERVICES_BACKUP_BACKUP_BUILTINS_H_

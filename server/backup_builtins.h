// The functions of schema isochron that back up and restore, and the view isochron.backups.
#ifndef SERVER_BACKUP_BUILTINS_H_
#define SERVER_BACKUP_BUILTINS_H_

#include "sql/expression/registry.h"
#include "sql/plan/system_view.h"

namespace server {

sql::FunctionTable BackupFunctions();
sql::SystemViews BackupViews();

}  // namespace server

#endif  // SERVER_BACKUP_BUILTINS_H_

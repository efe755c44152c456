// RunImport: the body of `isochron import`. The table is created and filled in one transaction.
#ifndef CLI_IMPORT_RUN_IMPORT_H_
#define CLI_IMPORT_RUN_IMPORT_H_

#include <string>
#include <vector>

#include "cli/client/sql_client.h"
#include "cli/import/import_plan.h"
#include "cli/import/sheet.h"

namespace cli {

struct ImportOptions {
  std::string file;
  std::string
      table;  // An SQL name, which may have a schema. If empty, it comes from the file's name.
  std::vector<std::string> primary_key;
  std::string encoding;
  LayoutOptions layout;
  ImportChoices choices;
  bool dry_run = false;
  bool yes = false;
};

// Returns the process's exit status.
int RunImport(const ImportOptions& options, SqlClient* client);

}  // namespace cli

#endif  // CLI_IMPORT_RUN_IMPORT_H_

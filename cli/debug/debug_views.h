// The views in the archive of `isochron debug`, and which of their columns it may show.
//
// Guarantee:   numbers, times and flags are shown. A column of any other type is hidden unless a
//              list in debug_views.cc names it, so a new view or column shows no text by accident.
#ifndef CLI_DEBUG_DEBUG_VIEWS_H_
#define CLI_DEBUG_DEBUG_VIEWS_H_

#include <string>
#include <vector>

#include "cli/terminal/result_table.h"

namespace cli {

struct DebugView {
  std::string name;
  std::string query;
};

// Lists nearly all views of schema isochron, and some of pg_catalog.
std::vector<DebugView> ListDebugViews();

// Hides the values in `rows`, the result of the view's query, that may hold rows or secrets.
ResultTable RedactedView(const DebugView& view, ResultTable rows);

}  // namespace cli

#endif  // CLI_DEBUG_DEBUG_VIEWS_H_

// PaperReport: the result of one of the paper's experiments, and the page that shows all of them.
#ifndef CLI_PAPER_REPORT_H_
#define CLI_PAPER_REPORT_H_

#include <string>
#include <vector>

#include "cli/paper/finding.h"
#include "cli/plot/plot.h"

namespace cli {

struct PaperReport {
  struct Table {
    std::string caption;
    std::vector<std::vector<std::string>> rows;  // The first is the heading.
  };

  std::string name = {};  // As --only takes it.
  std::string title = {};
  std::string failure = {};  // Why there is no result.
  bool simulated = false;
  std::string their_setup = {};
  std::string our_setup = {};
  std::vector<Plot> plots = {};
  std::vector<Table> tables = {};
  std::vector<Finding> findings = {};
};

// Returns bars without values: the paper's are the first series, and ours the second.
Plot PaperAgainstOurs(std::string title, std::string x_label, std::string y_label,
                      std::vector<std::string> categories);

// Returns a page without scripts or references to other files. `conditions` describes the run.
std::string PaperPage(const std::vector<PaperReport>& reports, const std::string& conditions);
std::string PaperJson(const std::vector<PaperReport>& reports);

}  // namespace cli

#endif  // CLI_PAPER_REPORT_H_

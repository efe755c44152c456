// Checks whether the host's chrony configuration supports a bound on the clock's error (TT-BOUND).
// docs/operate/truetime.md explains the recommended chrony.conf.
//
// Each warning is one sentence that states the problem and the fix. Warnings are only advice for
// the operator. An unreadable configuration also produces a warning.
#ifndef TRUETIME_HOST_CHECK_H_
#define TRUETIME_HOST_CHECK_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "truetime/source.h"

namespace leveldb {
class Env;
}

namespace truetime {

// Returns the path of chronyd's configuration: Debian's, or else the first of the other usual
// ones that exists. Does blocking file I/O.
std::string FindChronyConf(leveldb::Env* files);

// Returns the warnings for chronyd's configuration at `path` and the files that it includes. Does
// blocking file I/O.
std::vector<std::string> CheckHost(leveldb::Env* files, const std::string& path);

// Returns the warnings for the text of a configuration that includes no other files.
std::vector<std::string> CheckChronyConf(absl::string_view text);

// Returns warnings for the problems that are visible in a reading from chronyd.
std::vector<std::string> CheckReading(const ReadingDetail& detail);

}  // namespace truetime

#endif  // TRUETIME_HOST_CHECK_H_

// Takes keys, row values and secrets out of a log or a message.
//
// Guarantee:   a field of the log is hidden unless a list in redaction.cc says that it is harmless.
//              So a new log line of the SQL layers shows no text until it is listed there.
// Concurrency: any thread.
#ifndef SERVER_DEBUG_REDACTION_H_
#define SERVER_DEBUG_REDACTION_H_

#include <string>

#include "absl/strings/string_view.h"

namespace server {

// Redacts a name, or a message from the layers below SQL, which always put keys in quotes. It hides
// the text from the first quote to the last, and a connection string with all that follows it.
std::string RedactedMessage(absl::string_view text);

// Redacts the lines of a TextLog, field by field. A line in any other format is hidden whole.
std::string RedactedLog(absl::string_view text);

}  // namespace server

#endif  // SERVER_DEBUG_REDACTION_H_

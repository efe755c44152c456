// Makes a client's texts fit for a lasting record, such as a line of the log.
#ifndef SQL_ENGINE_SESSION_RECORDED_TEXT_H_
#define SQL_ENGINE_SESSION_RECORDED_TEXT_H_

#include <cstddef>
#include <string>

namespace sql {

// Removes secrets from a statement, and cuts it if it is long. Each cut leaves a mark.
std::string RecordedStatement(std::string text);
// Cuts a long text, and leaves a mark. The result is UTF-8, whatever a client has sent.
void CutRecordedText(size_t bytes_max, std::string* text);

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_RECORDED_TEXT_H_

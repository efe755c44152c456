#include "runtime/real/text_log.h"

#include <spdlog/logger.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/stdout_sinks.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"

namespace real {
namespace {

std::shared_ptr<spdlog::logger> MakeLogger(spdlog::sink_ptr sink) {
  auto logger = std::make_shared<spdlog::logger>("isochron", std::move(sink));
  logger->set_formatter(std::make_unique<spdlog::pattern_formatter>(
      "%Y-%m-%dT%H:%M:%S.%fZ %v", spdlog::pattern_time_type::utc));
  logger->set_level(spdlog::level::trace);  // TextLog filters before it formats.
  logger->flush_on(spdlog::level::trace);
  return logger;
}

// Replaces spdlog's file sink, which throws an exception if it cannot open the file.
class FileSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit FileSink(std::ofstream file) : file_(std::move(file)) {}

 private:
  void sink_it_(const spdlog::details::log_msg& line) override {
    spdlog::memory_buf_t text;
    formatter_->format(line, text);
    file_.clear();  // Reset the error state: a full disk may have space again.
    file_.write(text.data(), static_cast<std::streamsize>(text.size()));
  }
  void flush_() override { file_.flush(); }

  std::ofstream file_;
};

}  // namespace

TextLog::TextLog(std::shared_ptr<spdlog::logger> logger, runtime::Severity minimum)
    : logger_(std::move(logger)), minimum_(minimum) {}

TextLog::~TextLog() = default;

std::unique_ptr<TextLog> TextLog::ToNowhere() {
  return std::unique_ptr<TextLog>(new TextLog(nullptr, runtime::Severity::kError));
}

std::unique_ptr<TextLog> TextLog::ToStandardError(runtime::Severity minimum) {
  return std::unique_ptr<TextLog>(
      new TextLog(MakeLogger(std::make_shared<spdlog::sinks::stderr_sink_mt>()), minimum));
}

absl::StatusOr<std::unique_ptr<TextLog>> TextLog::ToFile(const std::string& path,
                                                         runtime::Severity minimum) {
  const std::filesystem::path folder = std::filesystem::path(path).parent_path();
  std::error_code ignored;  // A failure is reported when the file is opened below.
  if (!folder.empty()) std::filesystem::create_directories(folder, ignored);
  errno = 0;
  std::ofstream file(path, std::ios::app | std::ios::binary);
  if (!file.is_open()) {
    return absl::FailedPreconditionError(
        absl::StrCat("cannot write the log file ", path, ": ", std::strerror(errno)));
  }
  return std::unique_ptr<TextLog>(
      new TextLog(MakeLogger(std::make_shared<FileSink>(std::move(file))), minimum));
}

void TextLog::Write(runtime::Severity severity, absl::string_view event,
                    std::initializer_list<runtime::LogField> fields) {
  if (logger_ == nullptr || severity < minimum_) return;
  logger_->log(spdlog::level::info, "{}", runtime::FormatLogLine(severity, event, fields));
}

}  // namespace real

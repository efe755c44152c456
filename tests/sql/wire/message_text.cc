#include "tests/sql/wire/message_text.h"

#include <boost/endian/conversion.hpp>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/check.h"
#include "sql/engine/wire/client_messages.h"

namespace sql::wire {
namespace {

template <typename Integer>
std::string BigEndian(Integer value) {
  unsigned char bytes[sizeof(Integer)];
  boost::endian::endian_store<Integer, sizeof(Integer), boost::endian::order::big>(bytes, value);
  return std::string(bytes, bytes + sizeof(Integer));
}
std::string Int16(int value) { return BigEndian(static_cast<int16_t>(value)); }
std::string Int32(int64_t value) { return BigEndian(static_cast<int32_t>(value)); }
std::string Text(absl::string_view text) { return std::string(text) + '\0'; }

std::string Unescape(absl::string_view text) {
  std::string plain;
  CHECK(absl::CUnescape(text, &plain)) << text;
  return plain;
}

// Splits a message's text notation into words.
class Words {
 public:
  explicit Words(absl::string_view text) : rest_(absl::StripAsciiWhitespace(text)) {}

  bool more() const { return !rest_.empty(); }
  // Returns an empty string after the last word.
  std::string Next() {
    size_t end = 0;
    if (absl::ConsumePrefix(&rest_, "\"")) {
      end = rest_.find('"');
      CHECK(end != absl::string_view::npos) << rest_;
    } else {
      end = std::min(rest_.find(' '), rest_.size());
    }
    const std::string word = Unescape(rest_.substr(0, end));
    rest_.remove_prefix(std::min(end + 1, rest_.size()));
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    return word;
  }
  int64_t Number() {
    int64_t number = 0;
    const std::string word = Next();
    CHECK(word.empty() || absl::SimpleAtoi(word, &number)) << word;
    return number;
  }
  // Returns the remaining text without splitting it.
  std::string Rest() { return Unescape(std::exchange(rest_, absl::string_view())); }

 private:
  absl::string_view rest_;
};

int FormatCode(absl::string_view name) { return name == "binary" ? 1 : 0; }

std::string StartupBytes(int version, Words* words) {
  std::string body = Int32(version);
  while (words->more()) {
    const std::pair<std::string, std::string> setting =
        absl::StrSplit(words->Next(), absl::MaxSplits('=', 1));
    absl::StrAppend(&body, Text(setting.first), Text(setting.second));
  }
  return body + '\0';
}

std::string ParseBytes(Words* words) {
  std::string body = Text(words->Next());
  body += Text(words->Next());
  std::string types;
  int count = 0;
  for (; words->more(); ++count) types += Int32(words->Number());
  return absl::StrCat(body, Int16(count), types);
}

// "portal" "statement" <format> <value> ... ; results <format> ...
std::string BindBytes(Words* words) {
  std::string body = Text(words->Next());
  body += Text(words->Next());
  std::string formats;
  std::string values;
  int count = 0;
  for (; words->more(); ++count) {
    const std::string format = words->Next();
    if (format == ";") break;
    if (format == "null") {
      formats += Int16(0);
      values += Int32(-1);
      continue;
    }
    formats += Int16(FormatCode(format));
    const std::string value = words->Next();
    absl::StrAppend(&values, Int32(static_cast<int64_t>(value.size())), value);
  }
  absl::StrAppend(&body, Int16(count), formats, Int16(count), values);
  std::string results;
  int result_count = 0;
  if (words->more()) CHECK(words->Next() == "results");
  for (; words->more(); ++result_count) results += Int16(FormatCode(words->Next()));
  return absl::StrCat(body, Int16(result_count), results);
}

std::string TargetBytes(Words* words) {
  const std::string kind = words->Next();
  return absl::StrCat(kind == "portal" ? "P" : "S", Text(words->Next()));
}

std::string ExecuteBytes(Words* words) {
  const std::string portal = words->Next();
  return Text(portal) + Int32(words->Number());
}

std::string SaslInitialBytes(Words* words) {
  const std::string mechanism = words->Next();
  const std::string data = words->Rest();
  return absl::StrCat(Text(mechanism), Int32(static_cast<int64_t>(data.size())), data);
}

std::string Packet(const std::string& body) {
  return Int32(static_cast<int64_t>(body.size() + 4)) + body;
}

std::string MessageBytes(absl::string_view text) {
  Words words(text);
  const std::string name = words.Next();
  if (name == "Bytes") return words.Rest();
  if (name == "Startup") return Packet(StartupBytes(3 << 16, &words));
  if (name == "StartupVersion") {
    const auto version = static_cast<int>(words.Number());
    return Packet(StartupBytes(version, &words));
  }
  if (name == "SSLRequest") return Packet(Int32(kSslRequestCode));
  if (name == "GSSENCRequest") return Packet(Int32(kGssEncRequestCode));
  if (name == "CancelRequest") {
    const std::string process = Int32(words.Number());
    return Packet(absl::StrCat(Int32(kCancelRequestCode), process, Int32(words.Number())));
  }
  if (name == "Query") return "Q" + Packet(Text(words.Rest()));
  if (name == "Parse") return "P" + Packet(ParseBytes(&words));
  if (name == "Bind") return "B" + Packet(BindBytes(&words));
  if (name == "Describe") return "D" + Packet(TargetBytes(&words));
  if (name == "Execute") return "E" + Packet(ExecuteBytes(&words));
  if (name == "Close") return "C" + Packet(TargetBytes(&words));
  if (name == "Sync") return "S" + Packet("");
  if (name == "Flush") return "H" + Packet("");
  if (name == "Terminate") return "X" + Packet("");
  if (name == "FunctionCall") return "F" + Packet(words.Rest());
  if (name == "CopyData") return "d" + Packet(words.Rest());
  if (name == "CopyDone") return "c" + Packet("");
  if (name == "CopyFail") return "f" + Packet(Text(words.Rest()));
  if (name == "SASLInitialResponse") return "p" + Packet(SaslInitialBytes(&words));
  if (name == "SASLResponse") return "p" + Packet(words.Rest());
  CHECK(false) << "no message is called " << name;
  return "";
}

// Takes fields from the front of a server's message.
class Body {
 public:
  explicit Body(absl::string_view bytes) : rest_(bytes) {}

  bool more() const { return !rest_.empty(); }
  absl::string_view Bytes(size_t count) {
    CHECK_LE(count, rest_.size());
    const absl::string_view bytes = rest_.substr(0, count);
    rest_.remove_prefix(count);
    return bytes;
  }
  int Int16() { return Number<int16_t>(); }
  int32_t Int32() { return Number<int32_t>(); }
  std::string Text() {
    const absl::string_view text = Bytes(rest_.find('\0'));
    Bytes(1);
    return std::string(text);
  }
  std::string Rest() { return absl::CHexEscape(std::exchange(rest_, absl::string_view())); }

 private:
  template <typename Integer>
  Integer Number() {
    return boost::endian::endian_load<Integer, sizeof(Integer), boost::endian::order::big>(
        reinterpret_cast<const unsigned char*>(Bytes(sizeof(Integer)).data()));
  }

  absl::string_view rest_;
};

std::string Columns(Body* body) {
  std::string text = "RowDescription";
  for (int left = body->Int16(); left > 0; --left) {
    absl::StrAppend(&text, " ", body->Text());
    body->Bytes(6);  // Skip the table oid and column number.
    absl::StrAppend(&text, ":", body->Int32());
    body->Bytes(6);  // Skip the type's length and modifier.
    if (body->Int16() == 1) text += ":binary";
  }
  return text;
}

std::string Values(Body* body) {
  std::string text = "DataRow";
  for (int left = body->Int16(); left > 0; --left) {
    const int32_t length = body->Int32();
    const std::string value =
        length < 0 ? "null" : absl::CHexEscape(body->Bytes(static_cast<size_t>(length)));
    absl::StrAppend(&text, " ", value.empty() ? "\"\"" : value);
  }
  return text;
}

std::string Fields(absl::string_view name, Body* body) {
  std::string text(name);
  while (true) {
    const absl::string_view field = body->Bytes(1);
    if (field[0] == '\0') return text;
    const std::string value = body->Text();
    // Field V only repeats the severity in field S.
    if (field != "V") absl::StrAppend(&text, " ", field, "=", value);
  }
}

std::string Authentication(Body* body) {
  switch (body->Int32()) {
    case 0:
      return "AuthenticationOk";
    case 10:
      return "AuthenticationSASL " + body->Text();
    case 11:
      return "AuthenticationSASLContinue " + body->Rest();
    case 12:
      return "AuthenticationSASLFinal " + body->Rest();
    default:
      return "Authentication?";
  }
}

std::string Copy(absl::string_view name, Body* body) {
  const bool binary = body->Bytes(1)[0] == '\1';
  return absl::StrCat(name, binary ? " binary " : " text ", body->Int16());
}

std::string NegotiatedVersion(Body* body) {
  std::string text = absl::StrCat("NegotiateProtocolVersion ", body->Int32());
  for (int32_t left = body->Int32(); left > 0; --left) absl::StrAppend(&text, " ", body->Text());
  return text;
}

std::string Oids(Body* body) {
  std::string text = "ParameterDescription";
  for (int left = body->Int16(); left > 0; --left) absl::StrAppend(&text, " ", body->Int32());
  return text;
}

std::string DescribeMessage(char type, Body body) {
  switch (type) {
    case '1':
      return "ParseComplete";
    case '2':
      return "BindComplete";
    case '3':
      return "CloseComplete";
    case 'C':
      return "CommandComplete " + body.Text();
    case 'D':
      return Values(&body);
    case 'E':
      return Fields("ErrorResponse", &body);
    case 'G':
      return Copy("CopyInResponse", &body);
    case 'H':
      return Copy("CopyOutResponse", &body);
    case 'I':
      return "EmptyQueryResponse";
    case 'K':
      return "BackendKeyData";
    case 'N':
      return Fields("NoticeResponse", &body);
    case 'R':
      return Authentication(&body);
    case 'S': {
      const std::string name = body.Text();
      return absl::StrCat("ParameterStatus ", name, "=", body.Text());
    }
    case 'T':
      return Columns(&body);
    case 'Z':
      return absl::StrCat("ReadyForQuery ", body.Bytes(1));
    case 'c':
      return "CopyDone";
    case 'd':
      return "CopyData " + body.Rest();
    case 'n':
      return "NoData";
    case 's':
      return "PortalSuspended";
    case 't':
      return Oids(&body);
    case 'v':
      return NegotiatedVersion(&body);
    default:
      return absl::StrCat("unknown message ", absl::string_view(&type, 1));
  }
}

}  // namespace

std::string ClientBytes(absl::string_view line) {
  std::string bytes;
  for (const absl::string_view message : absl::StrSplit(line, " | ")) {
    bytes += MessageBytes(message);
  }
  return bytes;
}

std::string DescribeServerBytes(absl::string_view bytes) {
  // The reply to an encryption request is a single byte without framing.
  if (bytes == "N" || bytes == "S") return absl::StrCat(bytes, "\n");
  std::string text;
  while (!bytes.empty()) {
    const size_t length =
        bytes.size() < 5
            ? bytes.size()
            : boost::endian::load_big_u32(reinterpret_cast<const unsigned char*>(bytes.data()) + 1);
    if (length < 4 || length >= bytes.size()) {
      return absl::StrCat(text, "no message: ", absl::CHexEscape(bytes), "\n");
    }
    absl::StrAppend(&text, DescribeMessage(bytes[0], Body(bytes.substr(5, length - 4))), "\n");
    bytes.remove_prefix(1 + length);
  }
  return text;
}

}  // namespace sql::wire

#include "cli/migrate/dump_dialect.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string_view>

namespace cli {

namespace {

constexpr size_t kNotInDump = std::string::npos;

// A statement in which keywords are found only outside quoted names and strings.
class DumpedStatement {
 public:
  explicit DumpedStatement(std::string* text) : text_(*text), bare_(*text) {
    char quote = 0;
    for (char& letter : bare_) {
      if (quote == 0 && letter != '\'' && letter != '"') continue;
      quote = quote == 0 ? letter : letter == quote ? '\0' : quote;
      letter = '_';
    }
  }

  bool StartsWith(std::string_view words) const { return bare_.starts_with(words); }
  size_t Find(std::string_view words, size_t from = 0) const { return bare_.find(words, from); }
  std::string Between(size_t begin, size_t end) const { return text_.substr(begin, end - begin); }
  size_t size() const { return text_.size(); }

  // Returns the position behind the parenthesis that closes the one at `open`.
  size_t BehindParentheses(size_t open) const {
    int depth = 0;
    for (size_t at = open; at < bare_.size(); ++at) {
      if (bare_[at] == '(') ++depth;
      if (bare_[at] == ')' && --depth == 0) return at + 1;
    }
    return bare_.size();
  }

  void Replace(size_t begin, size_t end, const std::string& words) {
    text_.replace(begin, end - begin, words);
    bare_.replace(begin, end - begin, words);
  }

 private:
  std::string& text_;
  std::string bare_;  // It is `text_` with an underscore for each quoted character.
};

class DumpAdapter {
 public:
  explicit DumpAdapter(std::vector<std::string>* remarks) : remarks_(*remarks) {}

  // Leaves `text` empty if nothing remains of the statement.
  void Adapt(std::string* text) {
    constexpr std::string_view kAlterRole = "ALTER ROLE ";
    DumpedStatement statement(text);
    if (statement.StartsWith("SET transaction_timeout = 0;")) {
      text->clear();
    } else if (statement.StartsWith("CREATE DATABASE ")) {
      AdaptDatabase(&statement);
    } else if (statement.StartsWith("CREATE TABLE ") ||
               statement.StartsWith("CREATE UNLOGGED TABLE ")) {
      StoreVirtualColumns(&statement);
    } else if (statement.StartsWith("ALTER TABLE ONLY ")) {
      LeaveOutColumnVersion(&statement);
    } else if (statement.StartsWith(kAlterRole)) {
      if (statement.Find(" NOINHERIT ") != kNotInDump)
        not_inheriting_.insert(statement.Between(kAlterRole.size(), statement.Find(" WITH ")));
    } else if (statement.StartsWith("GRANT ") && statement.Find(" ON ") == kNotInDump) {
      AdaptMembership(&statement);
    } else if (statement.StartsWith("GRANT ") || statement.StartsWith("REVOKE ") ||
               statement.StartsWith("ALTER DEFAULT PRIVILEGES ")) {
      LeaveOutMaintain(&statement);
    }
  }

 private:
  void Remark(const std::string& sentence) {
    if (std::ranges::count(remarks_, sentence) == 0) remarks_.push_back(sentence);
  }

  // Isochron has only UTF8. PostgreSQL 17 has locales of its own, all of which sort by code points.
  void AdaptDatabase(DumpedStatement* statement) {
    constexpr std::string_view kEncoding = " ENCODING = ";
    if (const size_t at = statement->Find(kEncoding); at != kNotInDump) {
      const size_t begin = at + kEncoding.size();
      const size_t end = std::min(statement->Find(" ", begin), statement->size() - 1);
      const std::string encoding = statement->Between(begin + 1, end - 1);
      statement->Replace(begin, end, "'UTF8'");
      if (encoding != "UTF8") {
        Remark("Texts move from " + encoding +
               " to UTF8, which all clients must use. That changes octet_length() and md5() of "
               "those that are not ASCII.");
      }
    }
    const size_t builtin = statement->Find(" LOCALE_PROVIDER = builtin");
    if (builtin == kNotInDump) return;
    const size_t end = statement->size() - 1;
    const bool is_c = statement->Between(builtin, end).ends_with(" BUILTIN_LOCALE = 'C'");
    statement->Replace(builtin, end, is_c ? " LOCALE = 'C'" : " LOCALE = 'C.UTF-8'");
  }

  // The expression of a generated column is immutable, so its stored value is the same.
  void StoreVirtualColumns(DumpedStatement* statement) {
    constexpr std::string_view kGenerated = " GENERATED ALWAYS AS (";
    for (size_t at = statement->Find(kGenerated); at != kNotInDump;
         at = statement->Find(kGenerated, at)) {
      at = statement->BehindParentheses(at);
      if (statement->Find(" STORED", at) == at) continue;
      statement->Replace(at, at, " STORED");
      Remark("Virtual generated columns become stored ones.");
    }
  }

  // Some servers keep an option of their own for each column, which only their own pg_dump hides.
  static void LeaveOutColumnVersion(DumpedStatement* statement) {
    constexpr std::string_view kSet = " SET (";
    const size_t at = statement->Find(" SET (pg_attver=");
    if (at == kNotInDump) return;
    const size_t next = statement->Find(", ", at);
    if (next == kNotInDump) return statement->Replace(0, statement->size(), "");
    statement->Replace(at + kSet.size(), next + 2, "");
  }

  // PostgreSQL 16 has the options INHERIT and SET on each membership. In Isochron a member may
  // always SET ROLE, and its own attribute INHERIT holds for all of its memberships.
  void AdaptMembership(DumpedStatement* statement) {
    const std::string role = statement->Between(0, statement->Find(" TO "));
    for (const std::string newer : {"pg_create_subscription", "pg_maintain",
                                    "pg_signal_autovacuum_worker", "pg_use_reserved_connections"}) {
      if (role != "GRANT \"" + newer + "\"") continue;
      Remark("Isochron has no role " + newer + ", so its members lose those rights.");
      return statement->Replace(0, statement->size(), "");
    }
    // A role gets such a membership in each role that it creates.
    if (statement->Find(" WITH ADMIN OPTION, INHERIT FALSE, SET FALSE") != kNotInDump) {
      Remark("Memberships that only let a role administer another one do not move.");
      return statement->Replace(0, statement->size(), "");
    }
    const size_t with = statement->Find(" WITH ");
    if (with == kNotInDump || statement->Find("INHERIT ", with) == kNotInDump) return;
    const size_t end = std::min(statement->Find(" GRANTED BY "), statement->size() - 1);
    const std::string member = statement->Between(statement->Find(" TO ") + 4, with);
    const std::string inherit = not_inheriting_.contains(member) ? "INHERIT FALSE" : "INHERIT TRUE";
    const std::string options = statement->Between(with, end);
    if (options == " WITH " + inherit) {
      statement->Replace(with, end, "");
    } else if (options == " WITH ADMIN OPTION, " + inherit) {
      statement->Replace(with, end, " WITH ADMIN OPTION");
    } else {
      Remark(
          "Isochron has no membership with SET FALSE, or with an INHERIT other than its member's.");
    }
  }

  // PostgreSQL 17 has the privilege MAINTAIN. pg_dump separates privileges by a bare comma.
  void LeaveOutMaintain(DumpedStatement* statement) {
    constexpr std::string_view kMaintain = "MAINTAIN";
    size_t begin = statement->Find(kMaintain);
    if (begin == kNotInDump) return;
    Remark("The privilege MAINTAIN does not move: in Isochron, a table's owner maintains it.");
    size_t end = begin + kMaintain.size();
    if (statement->Find(",", end) == end) {
      ++end;
    } else if (statement->Between(begin - 1, begin) == ",") {
      --begin;
    } else {
      begin = 0;
      end = statement->size();
    }
    statement->Replace(begin, end, "");
  }

  std::vector<std::string>& remarks_;
  std::set<std::string> not_inheriting_;  // The quoted names of the roles with NOINHERIT.
};

}  // namespace

void AdaptDump(std::vector<std::string>* statements, std::vector<std::string>* remarks) {
  DumpAdapter adapter(remarks);
  for (std::string& statement : *statements) adapter.Adapt(&statement);
  std::erase(*statements, "");
}

}  // namespace cli

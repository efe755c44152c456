#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

#include "absl/strings/str_cat.h"
#include "sql/engine/syntax/conversion/literal_rows.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "sql/engine/types/error.h"
#include "tests/sql/syntax/print.h"

namespace sql::syntax {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

template <typename T>
T Read(const char* text) {
  absl::StatusOr<std::vector<Statement>> statements = Parse(text);
  EXPECT_TRUE(statements.ok()) << text << ": " << statements.status();
  if (!statements.ok()) return T{};
  if constexpr (std::is_constructible_v<SchemaCommand::Node, T>) {
    return std::move(const_cast<T&>(*CommandAs<T>(statements->front())));
  } else {
    return std::move(std::get<T>(statements->front().node));
  }
}

TEST(Statements, AreSeparatedBySemicolons) {
  const absl::StatusOr<std::vector<Statement>> statements =
      Parse(" /* a /* b */ */ select $3 ; ; -- c\n select 'é' , x; ");
  ASSERT_TRUE(statements.ok());
  ASSERT_EQ(statements->size(), 2u);
  const Statement& first = statements->front();
  EXPECT_EQ(first.text, "select $3");
  EXPECT_EQ(first.position, 17);
  EXPECT_EQ(first.parameters, 3);
  EXPECT_EQ(std::get<Select>(first.node).items[0].expression->position, 7);
  const Statement& second = statements->back();
  EXPECT_EQ(second.text, "select 'é' , x");
  EXPECT_EQ(second.parameters, 0);
  EXPECT_EQ(std::get<Select>(second.node).items[1].expression->position, 14);
}

TEST(Statements, TheListMayBeEmpty) {
  for (const char* text : {"", "  ", ";", "-- nothing", "/* nothing */ ; "}) {
    const absl::StatusOr<std::vector<Statement>> statements = Parse(text);
    ASSERT_TRUE(statements.ok()) << text;
    EXPECT_THAT(*statements, IsEmpty()) << text;
  }
}

TEST(Changes, Insert) {
  const auto insert = Read<Insert>(
      "insert into s.t as x (a, b) values (1, default) on conflict (a) do update set b = "
      "excluded.b, (c, d) = (1, 2) where x.b < 5 returning *, a + 1 as y");
  EXPECT_THAT(insert.table.name, ElementsAre("s", "t"));
  EXPECT_EQ(insert.table.alias, "x");
  EXPECT_EQ(insert.position, 12);
  EXPECT_THAT(insert.columns, ElementsAre("a", "b"));
  EXPECT_EQ(Print(*insert.source), "values [1 default]");
  EXPECT_THAT(insert.on_conflict->columns, ElementsAre("a"));
  EXPECT_TRUE(insert.on_conflict->update);
  ASSERT_EQ(insert.on_conflict->assignments.size(), 3u);
  EXPECT_EQ(Print(insert.on_conflict->assignments[0].value), "excluded.b");
  EXPECT_EQ(Print(insert.on_conflict->assignments[2].value), "2");
  EXPECT_EQ(Print(insert.on_conflict->where), "(< x.b 5)");
  ASSERT_EQ(insert.returning.size(), 2u);
  EXPECT_EQ(insert.returning[1].alias, "y");

  EXPECT_EQ(Read<Insert>("insert into t default values").source, nullptr);
  EXPECT_FALSE(Read<Insert>("insert into t select 1 on conflict do nothing").on_conflict->update);
}

TEST(Changes, UpdateAndDelete) {
  const auto update = Read<Update>("update t set a = a + 1, b = default from u where t.a = u.a");
  ASSERT_EQ(update.assignments.size(), 2u);
  EXPECT_EQ(update.assignments[0].column, "a");
  EXPECT_EQ(Print(update.assignments[0].value), "(+ a 1)");
  EXPECT_EQ(Print(update.assignments[1].value), "default");
  EXPECT_EQ(update.from.size(), 1u);
  EXPECT_EQ(Print(update.where), "(= t.a u.a)");

  const auto remove = Read<Delete>("delete from t using u where t.a = u.a returning t.a");
  EXPECT_EQ(remove.using_tables.size(), 1u);
  EXPECT_EQ(remove.returning.size(), 1u);
}

TEST(Changes, Copy) {
  const auto from = Read<Copy>("copy t (a, b) from stdin with (format csv, header, delimiter ';')");
  EXPECT_TRUE(from.from);
  EXPECT_THAT(from.columns, ElementsAre("a", "b"));
  EXPECT_THAT(from.options,
              ElementsAre(Pair("format", "csv"), Pair("header", "true"), Pair("delimiter", ";")));
  EXPECT_EQ(Print(std::get<Select>(Read<Copy>("copy (select 1) to stdout csv").query->node)),
            "select 1");
}

TEST(Schema, CreateTable) {
  const auto table = Read<CreateTable>(
      "create table if not exists s.t (id bigint primary key, a varchar(5) not null default "
      "upper('x') check (a <> ''), b int references u (c), constraint k unique (a, b), check (b > "
      "0)) with (interleave_in = 'parent', fillfactor = 70)");
  EXPECT_THAT(table.table, ElementsAre("s", "t"));
  EXPECT_TRUE(table.if_not_exists);
  ASSERT_EQ(table.columns.size(), 3u);
  EXPECT_EQ(table.columns[1].name, "a");
  EXPECT_EQ(Print(table.columns[1].type), "pg_catalog.varchar(5)");
  EXPECT_TRUE(table.columns[1].not_null);
  EXPECT_EQ(table.columns[1].default_text, "upper('x')");
  ASSERT_EQ(table.constraints.size(), 5u);
  EXPECT_EQ(table.constraints[0].kind, Constraint::Kind::kPrimaryKey);
  EXPECT_THAT(table.constraints[0].columns, ElementsAre("id"));
  EXPECT_EQ(table.constraints[1].check_text, "a <> ''");
  EXPECT_EQ(table.constraints[2].kind, Constraint::Kind::kForeignKey);
  EXPECT_THAT(table.constraints[2].referenced_columns, ElementsAre("c"));
  EXPECT_EQ(table.constraints[3].name, "k");
  EXPECT_THAT(table.constraints[3].columns, ElementsAre("a", "b"));
  EXPECT_EQ(Print(table.constraints[4].check), "(> b 0)");
  ASSERT_EQ(table.storage.size(), 2u);
  EXPECT_EQ(table.storage[0].name, "interleave_in");
  EXPECT_EQ(table.storage[0].value, "parent");
  EXPECT_EQ(table.storage[1].value, "70");
}

TEST(Schema, AlterTable) {
  const auto alter = Read<AlterTable>(
      "alter table if exists t add column a int not null default 1 unique, drop column if exists "
      "b, alter column c set default now(), alter column c drop default, alter c set not null, "
      "alter c drop not null, add primary key (d), drop constraint k, set (fillfactor = 50)");
  EXPECT_TRUE(alter.if_exists);
  ASSERT_EQ(alter.actions.size(), 9u);
  const auto& add = std::get<AlterTable::AddColumn>(alter.actions[0]);
  EXPECT_EQ(add.column.default_text, "1");
  ASSERT_EQ(add.constraints.size(), 1u);
  EXPECT_THAT(add.constraints[0].columns, ElementsAre("a"));
  EXPECT_TRUE(std::get<AlterTable::DropColumn>(alter.actions[1]).if_exists);
  EXPECT_EQ(std::get<AlterTable::SetDefault>(alter.actions[2]).text, "now()");
  EXPECT_EQ(std::get<AlterTable::SetDefault>(alter.actions[3]).value, nullptr);
  EXPECT_TRUE(std::get<AlterTable::SetNotNull>(alter.actions[4]).not_null);
  EXPECT_FALSE(std::get<AlterTable::SetNotNull>(alter.actions[5]).not_null);
  EXPECT_EQ(std::get<AlterTable::AddConstraint>(alter.actions[6]).constraint.kind,
            Constraint::Kind::kPrimaryKey);
  EXPECT_EQ(std::get<AlterTable::DropConstraint>(alter.actions[7]).name, "k");
  EXPECT_EQ(std::get<AlterTable::SetStorage>(alter.actions[8]).storage[0].value, "50");

  const auto column = Read<AlterTable>("alter table t rename a to b");
  EXPECT_EQ(std::get<AlterTable::RenameColumn>(column.actions[0]).to, "b");
  const auto table = Read<AlterTable>("alter table t rename to u");
  EXPECT_EQ(std::get<AlterTable::RenameTable>(table.actions[0]).to, "u");
}

TEST(Schema, IndexesAndDrop) {
  const auto index = Read<CreateIndex>(
      "create unique index concurrently i on t (a desc, b nulls first) include (c, d)");
  EXPECT_EQ(index.name, "i");
  EXPECT_TRUE(index.unique);
  ASSERT_EQ(index.columns.size(), 2u);
  EXPECT_TRUE(index.columns[0].descending);
  EXPECT_EQ(index.columns[1].nulls_first, true);
  EXPECT_THAT(index.include, ElementsAre("c", "d"));

  const auto drop = Read<Drop>("drop table if exists a, s.b cascade");
  EXPECT_EQ(drop.kind, Drop::Kind::kTable);
  EXPECT_THAT(drop.names, ElementsAre(ElementsAre("a"), ElementsAre("s", "b")));
  EXPECT_TRUE(drop.if_exists);
  EXPECT_TRUE(drop.cascade);
  EXPECT_EQ(Read<Drop>("drop schema s").kind, Drop::Kind::kSchema);
  EXPECT_THAT(Read<Truncate>("truncate a, b").tables,
              ElementsAre(ElementsAre("a"), ElementsAre("b")));
}

TEST(Transactions, ControlStatementsAreParsed) {
  using Kind = TransactionControl::Kind;
  const auto begin = Read<TransactionControl>("begin isolation level repeatable read, read only");
  EXPECT_EQ(begin.isolation, "repeatable read");
  EXPECT_EQ(begin.read_only, true);
  const auto start = Read<TransactionControl>("start transaction read write");
  EXPECT_TRUE(start.start);
  EXPECT_EQ(start.read_only, false);
  EXPECT_EQ(start.isolation, std::nullopt);
  EXPECT_EQ(Read<TransactionControl>("end").kind, Kind::kCommit);
  EXPECT_TRUE(Read<TransactionControl>("commit and chain").chain);
  EXPECT_EQ(Read<TransactionControl>("abort").kind, Kind::kRollback);
  EXPECT_EQ(Read<TransactionControl>("savepoint a").savepoint, "a");
  EXPECT_EQ(Read<TransactionControl>("rollback to a").kind, Kind::kRollbackTo);
  EXPECT_EQ(Read<TransactionControl>("release a").kind, Kind::kRelease);
}

TEST(Settings, AreSetAndShown) {
  const auto set = Read<Set>("set local search_path = a, 'B'");
  EXPECT_EQ(set.name, "search_path");
  EXPECT_THAT(*set.values, ElementsAre("a", "B"));
  EXPECT_TRUE(set.local);
  EXPECT_THAT(*Read<Set>("set isochron.read_staleness = '10s'").values, ElementsAre("10s"));
  EXPECT_EQ(Read<Set>("SET TimeZone TO default").values, std::nullopt);
  EXPECT_EQ(Read<Set>("set time zone 'UTC'").name, "timezone");
  EXPECT_EQ(Read<Set>("set names 'utf8'").name, "client_encoding");
  EXPECT_TRUE(Read<Set>("reset all").reset);
  const auto transaction = Read<Set>("set transaction isolation level serializable, read only");
  EXPECT_EQ(transaction.name, "transaction");
  EXPECT_EQ(transaction.isolation, "serializable");
  EXPECT_EQ(transaction.read_only, true);
  EXPECT_EQ(Read<Set>("set session characteristics as transaction read only").name,
            "session characteristics");
  EXPECT_EQ(Read<Show>("show transaction isolation level").name, "transaction_isolation");
  EXPECT_EQ(Read<Show>("show all").name, "all");
}

TEST(Sessions, PrepareAndExplain) {
  const auto prepare = Read<Prepare>("prepare p (int, text) as select $1, $2");
  EXPECT_EQ(prepare.types.size(), 2u);
  EXPECT_EQ(prepare.statement->parameters, 2);
  EXPECT_EQ(std::get<Select>(Read<Execute>("execute p(1, 'a')").arguments->node).items.size(), 2u);
  EXPECT_EQ(Read<Deallocate>("deallocate all").name, "");
  const auto explain = Read<Explain>("explain (analyze, verbose off, format json) delete from t");
  EXPECT_TRUE(explain.analyze);
  EXPECT_FALSE(explain.verbose);
  EXPECT_EQ(explain.format, Explain::Format::kJson);
  EXPECT_TRUE(std::holds_alternative<Delete>(explain.statement->node));
}

TEST(Sessions, HaveCursors) {
  EXPECT_TRUE(Read<DeclareCursor>("declare c cursor with hold for select 1").hold);
  EXPECT_EQ(Read<Fetch>("fetch c").count, 1);
  EXPECT_EQ(Read<Fetch>("fetch forward 5 from c").count, 5);
  EXPECT_EQ(Read<Fetch>("fetch all from c").count, std::numeric_limits<int64_t>::max());
  EXPECT_TRUE(Read<Fetch>("move next in c").move);
  EXPECT_EQ(Read<CloseCursor>("close all").name, "");
}

TEST(Utility, StatementsHaveTheirOwnSyntaxNodes) {
  EXPECT_EQ(Read<Maintenance>("vacuum analyze t").tag, "VACUUM");
  EXPECT_EQ(Read<Maintenance>("analyze").tag, "ANALYZE");
  EXPECT_EQ(Read<Discard>("discard all").tag, "DISCARD ALL");
  EXPECT_EQ(Read<LockTable>("lock t, u").tables.size(), 2U);
  EXPECT_EQ(Read<LockTable>("lock t").mode, LockTable::Mode::kAccessExclusive);
  EXPECT_EQ(Read<LockTable>("lock t in share mode").mode, LockTable::Mode::kShare);
  EXPECT_TRUE(Read<LockTable>("lock t nowait").nowait);
}

// Shows the rows of an INSERT with their kinds and positions, or the error.
std::string InsertedRows(const std::string& text, int shift) {
  const absl::StatusOr<std::vector<Statement>> statements = Parse(text);
  if (!statements.ok()) {
    return absl::StrCat(statements.status().message(), "@",
                        ReportOf(statements.status()).position - shift);
  }
  std::string shown;
  for (const Statement& one : *statements) absl::StrAppend(&shown, one.text, one.position - shift);
  const Select& source = *std::get<Insert>(statements->front().node).source;
  for (const Expressions& row : source.values) {
    for (const ExpressionPtr& value : row) {
      const auto* const literal = std::get_if<Literal>(&value->node);
      absl::StrAppend(&shown, " ", value->position, ":",
                      literal != nullptr ? static_cast<int>(literal->kind) : -1);
    }
  }
  return shown + Print(source);
}

// After a comment, the grammar reads all rows.
TEST(LiteralRowsTest, AreWhatTheGrammarGives) {
  for (const char* head : {"insert into t values", " \nINSERT INTO s.\"va\"\"lues\"(a, b)VALUES\n",
                           "insert into values", "insert into t select 1 union values"}) {
    for (const char* value :
         {"0",          "-0",          "007",   "-12",      "- 12",  "--1\n2", "2147483647",
          "2147483648", "-2147483648", "1.50",  "-1.",      ".5",    "1..2",   "1e5",
          "1x",         "+1",          "''",    "'it''s'",  "'a\\'", "'é),('", "'a'\n'b'",
          "'a' 'b'",    "E'\\n'",      "'open", "NULL",     "nulls", "True",   "false",
          "default",    "$1",          "1 + 1", "'1'::int", "(1)",   "",       "1 /* ) */"}) {
      for (const char* tail : {"", ", (3, 4)", ",", " on conflict do nothing returning a;table t",
                               " union values (5, 6)", " order by 1 limit 1", " x"}) {
        const std::string text = absl::StrCat(head, "(1,'a') , (2, 'b'),(3, ", value, " )", tail);
        EXPECT_EQ(InsertedRows(text, 0), InsertedRows("/**/" + text, 4)) << text;
      }
    }
  }
  EXPECT_EQ(ReadLiteralRows("insert into t (a) values (1), ('x'), (null), (a), (2)").rows.size(),
            3u);
}

}  // namespace
}  // namespace sql::syntax

// Tests SCRAM-SHA-256: the example of RFC 7677, PostgreSQL's verifier format and invalid messages.
#include "sql/engine/roles/scram.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/roles/saslprep.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

constexpr char kClientFirst[] = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO";
constexpr char kServerNonce[] = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
constexpr char kServerFirst[] =
    "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
constexpr char kClientFinal[] =
    "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
    "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
constexpr char kServerFinal[] = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";

ScramVerifier VerifierOf(absl::string_view password) {
  std::string salt;
  absl::Base64Unescape("W22ZaJ0SNY7soEsUEjb6gQ==", &salt);
  return MakeScramVerifier(password, salt);
}

TEST(Scram, TheExampleOfTheRfc) {
  ScramExchange exchange(VerifierOf("pencil"), kServerNonce);
  EXPECT_EQ(*exchange.First(kClientFirst), kServerFirst);
  const auto verdict = exchange.Final(kClientFinal);
  ASSERT_TRUE(verdict.ok()) << verdict.status();
  EXPECT_TRUE(verdict->proven);
  EXPECT_EQ(verdict->answer, kServerFinal);
}

TEST(Scram, AWrongPasswordFails) {
  ScramExchange exchange(VerifierOf("pencils"), kServerNonce);
  ASSERT_TRUE(exchange.First(kClientFirst).ok());
  EXPECT_FALSE(exchange.Final(kClientFinal)->proven);
}

TEST(Scram, AVerifierIsStoredInPostgresqlsFormat) {
  const std::string text = FormatScramVerifier(VerifierOf("pencil"));
  EXPECT_EQ(
      text,
      "SCRAM-SHA-256$4096:W22ZaJ0SNY7soEsUEjb6gQ==$WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY="
      ":wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=");
  EXPECT_EQ(FormatScramVerifier(*ParseScramVerifier(text)), text);
  for (const char* wrong :
       {"", "pencil", "md5a3556571e93b0d20722ba62be61e8c2d", "SCRAM-SHA-256$0:W22Z$WG5d:wfPL",
        "SCRAM-SHA-256$4096:W22Z$WG5d:wfPL"}) {
    EXPECT_FALSE(ParseScramVerifier(wrong).ok()) << wrong;
  }
}

TEST(Scram, PasswordsAreNormalized) {
  EXPECT_EQ(SaslPrep("pass\u00A0word"), "pass word");
  EXPECT_EQ(SaslPrep("\u2168\u00AD\uFB01e\u0301"), "IXfi\u00E9");
  // These stay unchanged: empty after mapping, prohibited, unassigned in Unicode 3.2, mixed
  // directions, and invalid UTF-8.
  for (const char* kept : {"", "\u00AD", "\u2168\a", "\u2168\U0001F600", "\u0627\u2168", "\xff"}) {
    EXPECT_EQ(SaslPrep(kept), kept);
  }
}

TEST(Scram, PasswordsAreCheckedBeforeTheyAreNormalizedAsInLibpq) {
  // U+2135 runs from left to right, but its normal form U+05D0 from right to left.
  EXPECT_EQ(SaslPrep("a\u2135"), "a\u05D0");
  EXPECT_EQ(SaslPrep("\u21351"), "\u05D01");
  EXPECT_EQ(SaslPrep("\u05D0\u2135\u05D0"), "\u05D0\u2135\u05D0");
  EXPECT_EQ(SaslPrep("\u0340\u2168"), "\u0340\u2168");
  // Unicode 4.0 corrected this character's normal form.
  EXPECT_EQ(SaslPrep("\U0002F868"), "\u36FC");
}

TEST(Scram, ChannelBindingCannotBeDroppedOrChanged) {
  ScramExchange exchange(VerifierOf("pencil"), "s", "our certificate");
  EXPECT_TRUE(HasState(exchange.First("y,,n=,r=c").status(), sqlstate::kInvalidAuthorization));
  EXPECT_TRUE(HasState(exchange.First("n,,n=,r=c", kScramPlusMechanism).status(),
                       sqlstate::kProtocolViolation));
  ASSERT_TRUE(exchange.First("p=tls-server-end-point,,n=,r=c", kScramPlusMechanism).ok());
  const std::string other = absl::Base64Escape("p=tls-server-end-point,,another certificate");
  EXPECT_TRUE(HasState(exchange.Final(absl::StrCat("c=", other, ",r=cs,p=")).status(),
                       sqlstate::kInvalidAuthorization));
}

TEST(Scram, InvalidMessagesAreRefused) {
  for (const char* first : {"", "n", "n,,", "n,,n=user", "n,,n=", "n,a=admin,n=user,r=x",
                            "p=tls-unique,,n=user,r=x", "x,,n=user,r=x", "n,,n=user,r="}) {
    ScramExchange exchange(VerifierOf("pencil"), kServerNonce);
    EXPECT_TRUE(HasState(exchange.First(first).status(), sqlstate::kProtocolViolation)) << first;
  }
  const std::string nonce = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  for (const std::string& last :
       {std::string(), std::string("c=biws"), absl::StrCat("c=biws,r=", nonce),
        absl::StrCat("c=biws,r=", nonce, ",p="), absl::StrCat("c=biws,r=", nonce, ",p=short"),
        absl::StrCat("c=eSws,r=", nonce, ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="),
        std::string("c=biws,r=other,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=")}) {
    ScramExchange exchange(VerifierOf("pencil"), kServerNonce);
    ASSERT_TRUE(exchange.First(kClientFirst).ok());
    EXPECT_TRUE(HasState(exchange.Final(last).status(), sqlstate::kProtocolViolation)) << last;
  }
}

}  // namespace
}  // namespace sql

find_package(ICU REQUIRED COMPONENTS uc)

add_floor(
  sql/roles
  SOURCES roles.cc scram.cc saslprep.cc
  PROTOS role.proto
  FLOORS runtime storage txn sql/types sql/syntax sql/catalog sql/exec
  PACKAGES absl::status absl::statusor absl::strings ICU::uc OpenSSL::Crypto)

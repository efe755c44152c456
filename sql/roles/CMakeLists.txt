find_package(ICU REQUIRED COMPONENTS uc)

add_floor(
  sql/roles
  SOURCES passwords.cc scram.cc saslprep.cc
  FLOORS runtime sql/types
  PACKAGES absl::status absl::statusor absl::strings ICU::uc OpenSSL::Crypto)

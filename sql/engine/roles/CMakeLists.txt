find_package(ICU REQUIRED COMPONENTS uc)

add_floor(
  sql/engine/roles
  SOURCES passwords.cc scram.cc saslprep.cc
  FLOORS runtime sql/engine/types
  PACKAGES absl::status absl::statusor absl::strings ICU::uc OpenSSL::Crypto)

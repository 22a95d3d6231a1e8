#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>

#include "json_bytes.h"

namespace rkv::linearizability {

// The first error in a line; empty if there is none.
using Failure = std::string;

// Reads a JSON object field by field. After the first wrong field of the line, `failure` describes
// the error, and all further fields are zero, empty or missing.
class FieldReader {
 public:
  // Both arguments must outlive the reader.
  FieldReader(const Json& object, Failure& failure);

  bool has(const char* name) const;
  std::uint64_t number(const char* name);
  std::int64_t signed_number(const char* name);
  bool boolean(const char* name);
  std::string bytes(const char* name);
  // The index of the field's value among these words.
  std::size_t word(const char* name, std::initializer_list<const char*> words);
  // An object or an array; empty if it is missing.
  const Json& object(const char* name);
  const Json& array(const char* name);

  // Nothing if the field is missing.
  std::optional<std::uint64_t> number_if_there(const char* name);
  std::optional<std::int64_t> signed_number_if_there(const char* name);
  std::optional<std::string> bytes_if_there(const char* name);
  bool boolean_if_there(const char* name) { return has(name) && boolean(name); }

  void fail(std::string reason) {
    if (ok()) failure_ = std::move(reason);
  }
  bool ok() const { return failure_.empty(); }

 private:
  // Returns null and sets a failure if the field is missing.
  const Json* find(const char* name);

  const Json& object_;
  Failure& failure_;
};

}  // namespace rkv::linearizability

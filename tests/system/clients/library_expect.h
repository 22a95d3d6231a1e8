#pragma once

// The checks of the programs that library_test builds on librkv.h.

#include <librkv.h>

#include <iostream>
#include <string>

using librkv::Code;

inline int failures = 0;

inline void expect(bool holds, const std::string& what) {
  if (holds) return;
  std::cerr << "not so: " << what << '\n';
  ++failures;
}

inline void expect(const librkv::Result& result, Code code, const std::string& what) {
  expect(result.code == code, what + " ends with '" + std::string(librkv::to_string(code)) +
                                  "', but with '" + std::string(librkv::to_string(result.code)) +
                                  "': " + result.reason);
  expect(result.ok() == (code == Code::kOk) && result.ok() == result.reason.empty(),
         what + " has a reason if it fails");
}

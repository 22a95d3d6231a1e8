# Builds the examples in C++ with an installed librkv:
#
#     cmake -S PREFIX/share/doc/rkv/docs/examples -B examples -DCMAKE_PREFIX_PATH=PREFIX
#     cmake --build examples

cmake_minimum_required(VERSION 4.4)
project(rkv_examples CXX)

find_package(librkv 0.5 REQUIRED)

add_executable(election election.cc)
target_link_libraries(election PRIVATE librkv::librkv)

add_executable(visits visits.cc)
target_link_libraries(visits PRIVATE librkv::librkv)

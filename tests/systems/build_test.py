"""The build fits the machine's memory, divides large floors, and survives an upgrade."""

import os
import subprocess
import sys
import tempfile
import unittest
import unittest.mock
from pathlib import Path

CMAKE = Path(__file__).resolve().parents[2] / "cmake"
sys.path.append(str(CMAKE))
from jobs import compilers_for  # noqa: E402

GB = 10**9


class InFolder(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()

    def write(self, path, text):
        (self.folder / path).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / path).write_text(f"{text}\n")

    def run_in(self, folder, *command, **variables):
        return subprocess.run(command, cwd=self.folder / folder, env={**os.environ, **variables},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              check=False)

    def succeeds(self, folder, *command, **variables):
        done = self.run_in(folder, *command, **variables)
        self.assertEqual(0, done.returncode, done.stdout)
        return done.stdout


class Compilers(InFolder):
    def with_free(self, gigabytes):
        self.write("proc/meminfo", f"MemFree: 1 kB\nMemAvailable:   {gigabytes * GB // 1024} kB")
        return compilers_for(16, self.folder)

    def test_the_cores_and_the_free_memory_are_limits(self):
        self.assertEqual(16, compilers_for(16, self.folder))
        self.assertEqual([16, 7, 1], [self.with_free(gigabytes) for gigabytes in (64, 6, 0)])

    def test_a_cgroup_above_the_process_is_a_limit_but_its_cached_files_are_free(self):
        self.write("proc/self/cgroup", "0::/user/shell")
        self.write("sys/fs/cgroup/user/shell/memory.max", "max")
        self.write("sys/fs/cgroup/user/memory.max", 8 * GB)
        self.write("sys/fs/cgroup/user/memory.current", 7 * GB)
        self.write("sys/fs/cgroup/user/memory.stat", f"active_file {GB}\ninactive_file {2 * GB}")
        self.assertEqual(4, self.with_free(64))
        self.write("sys/fs/cgroup/user/shell/memory.high", 3 * GB)
        self.assertEqual(3, self.with_free(64))

    def test_a_container_with_the_first_version_of_cgroups_is_a_limit(self):
        self.write("proc/self/cgroup", "4:memory:/docker/1\n0::/")
        self.write("sys/fs/cgroup/memory/memory.limit_in_bytes", 4 * GB)
        self.write("sys/fs/cgroup/memory/memory.usage_in_bytes", GB)
        self.assertEqual(3, self.with_free(64))

    def test_the_variable_overrides_them(self):
        command = [".", sys.executable, "-B", CMAKE / "jobs.py"]
        self.assertEqual("999\n", self.succeeds(*command, ISOCHRON_JOBS="999"))
        for bad in ("0", "-1", "many"):
            done = self.run_in(*command, ISOCHRON_JOBS=bad)
            self.assertEqual((1, 1), (done.returncode, done.stdout.count("\n")), done.stdout)


class Units(InFolder):
    def divide(self, seconds, optimised=True, profile="none"):
        """Returns the units of sources that take so many seconds each."""
        for path, time in seconds.items():
            self.write(path, " " * (time * 13_333))
        self.write("divide.cmake", f"""cmake_minimum_required(VERSION 3.25)
            set(ISOCHRON_PROFILE {profile})
            include({CMAKE}/Units.cmake)
            divide_into_units(units {optimised} {" ".join(seconds)})
            foreach(unit ${{units}})
              message("${{${{unit}}}}")
            endforeach()""")
        return self.succeeds(".", "cmake", "-P", "divide.cmake").split()

    def test_a_floor_is_divided_by_rooms_only_if_it_takes_over_a_minute(self):
        rooms = {"b/y.cc": 15, "a/x.cc": 10, "b/sub/x.cc": 15, "c/x.cc": 20}
        self.assertEqual([";".join(rooms)], self.divide(rooms))
        rooms["d/x.cc"] = 25
        self.assertEqual(["a/x.cc;c/x.cc", "b/y.cc;b/sub/x.cc", "d/x.cc"], self.divide(rooms))
        self.assertEqual(["a/x.cc;c/x.cc;a/new.cc", "b/y.cc;b/sub/x.cc", "d/x.cc"],
                         self.divide({**rooms, "a/new.cc": 3}))
        self.assertEqual([";".join(rooms)], self.divide(rooms, optimised=False))
        self.assertEqual([";".join(rooms)], self.divide(rooms, profile="use"))

    def test_a_large_room_is_divided_by_first_letters_and_a_small_rest_gets_no_unit(self):
        self.assertEqual(["a1.cc;a2.cc", "b.cc;c.cc"],
                         self.divide({"a1.cc": 20, "b.cc": 32, "a2.cc": 14, "c.cc": 6}))

    def test_a_stale_entry_fails_the_configuration(self):
        self.write("floors.cmake", f"""cmake_minimum_required(VERSION 3.25)
            set(CMAKE_MODULE_PATH {CMAKE})
            include(Floors)""")
        done = self.run_in(".", "cmake", "-P", "floors.cmake")
        self.assertEqual(1, done.returncode)
        self.assertRegex(done.stdout, r"ISOCHRON_HOT_SOURCES has \S+, which matches no file")


class Upgrade(InFolder):
    """A small project has the compiler's settings of Isochron, and headers in a mock system."""

    def install(self, header, text):
        """Like dpkg, it gives the file the old time of its package."""
        self.write(f"system/{header}", text)
        os.utime(self.folder / "system" / header, (1e9, 1e9))

    def build(self):
        """Returns the files that were compiled, and the program's exit status."""
        shown = self.succeeds("project/build", sys.executable, "-B", CMAKE / "progress.py", "small")
        compiled = [line.rpartition("/")[2] for line in shown.splitlines() if "Building" in line]
        return sorted(compiled), self.run_in("project/build", "./small").returncode

    def test_exactly_the_users_of_a_changed_header_are_built_again(self):
        self.enterContext(unittest.mock.patch.dict(os.environ, CCACHE_DIR=f"{self.folder}/cache"))
        self.install("threads.h", "constexpr int kThreads = 1;")
        self.install("other.h", "constexpr int kOther = 10;")
        self.write("project/main.cc", "int Other();\nint main() { return kThreads + Other(); }")
        self.write("project/other.cc", "#include <other.h>\nint Other() { return kOther; }")
        self.write("project/CMakeLists.txt", f"""cmake_minimum_required(VERSION 3.25)
            set(CMAKE_CXX_COMPILER_WORKS ON)
            project(small CXX)
            include({CMAKE}/Compiler.cmake)
            set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -include-pch <PCH_FILE>)
            add_executable(small main.cc other.cc)
            target_include_directories(small SYSTEM PRIVATE {self.folder}/system)
            target_compile_options(small PRIVATE "SHELL:-Xclang -fno-pch-timestamp")
            target_precompile_headers(small PRIVATE <threads.h>)
            set_source_files_properties(other.cc PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
            file(WRITE ${{CMAKE_BINARY_DIR}}/CMakeFiles/small.dir/cmake_pch.hxx.pch.sum same)""")
        self.succeeds("project", "cmake", "-B", "build", "-G", "Ninja", CXX="clang++-19")
        self.assertEqual(11, self.build()[1])

        self.install("threads.h", "constexpr int kThreads = 2;  // It is longer now.")
        self.write("project/main.cc", "int Other();\nint main() { return Other() + kThreads; }")
        # Ninja by itself does not notice the new header.
        self.run_in("project/build", "ninja", CCACHE_DISABLE="1")
        self.assertEqual(11, self.run_in("project/build", "./small").returncode)
        self.assertEqual((["cmake_pch.hxx.pch", "main.cc.o"], 12), self.build())
        self.install("threads.h", "constexpr int kThreads = 3;  // It is longer now.")
        self.assertEqual((["cmake_pch.hxx.pch", "main.cc.o"], 13), self.build())
        self.install("other.h", "constexpr int kOther = 20;")
        self.assertEqual((["other.cc.o"], 23), self.build())
        self.install("unused.h", "")
        self.assertEqual(([], 23), self.build())


class OtherPackageManagers(InFolder):
    def test_a_library_beside_a_folder_of_the_path_is_not_used(self):
        self.write("conda/lib/cmake/absl/abslConfig.cmake", 'message(FATAL_ERROR "Conda\'s")')
        self.write("project/CMakeLists.txt", f"""cmake_minimum_required(VERSION 3.25)
            set(CMAKE_CXX_COMPILER_WORKS ON)
            project(small CXX)
            include({CMAKE}/Compiler.cmake)
            find_package(absl REQUIRED)""")
        self.succeeds("project", "cmake", "-B", "build", "-G", "Ninja", CXX="clang++-19",
                      PATH=f"{self.folder}/conda/bin:{os.environ['PATH']}")


if __name__ == "__main__":
    unittest.main()

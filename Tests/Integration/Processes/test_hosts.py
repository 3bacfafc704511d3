"""Tests what servers expect of a host: its network, its date, its processor and the sanitizers."""

import pathlib
import random
import re
import socket
import subprocess
import tempfile
import time

from programs import sockets
from support import HERE, MESH, MeshTest, sample

CAN_HIDE = "cpuid_fault" in pathlib.Path("/proc/cpuinfo").read_text()


class NetworkTests(MeshTest):
    def test_sockets_behave_as_on_a_real_host(self):
        if not socket.has_dualstack_ipv6():
            self.skipTest("this kernel has no IPv6")
        for function in sockets.PROGRAMS:
            with self.subTest(function.__name__), tempfile.TemporaryDirectory() as real:
                command = ["python3", HERE / "programs/sockets.py", function.__name__]
                isolated = ["unshare", "-Urn", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
                expected = subprocess.check_output(isolated + command, cwd=real, text=True)
                self.assertEqual(self.mesh("run", "--", *command).splitlines(), expected.splitlines())

    def test_hosts_talk_in_ipv6_and_a_partition_separates_them(self):
        program = """
            import os, socket, time
            if os.environ["MESH_HOST"] == "n1":
                server = socket.create_server(("::", 80), family=socket.AF_INET6, dualstack_ipv6=True)
                while True:
                    print(server.accept()[1][0])
            for name in ["n1", "ip6-n1", "fd00::1"]:
                time.sleep(1)
                try:
                    socket.create_connection((name, 80), timeout=0.5)
                except TimeoutError:
                    print("timeout")
            time.sleep(9)
        """
        self.scenario("timeline\n  at 2500ms isolate n2 for 2s\n", program, nodes=2)
        self.assertEqual([line for _, _, line in self.output()], ["::ffff:10.0.0.2", "fd00::2", "timeout"])

    def test_the_interface_has_the_address_and_ss_lists_the_sockets(self):
        self.write("list.py", """
            import socket, subprocess, time
            server = socket.create_server(("::", 80), family=socket.AF_INET6, dualstack_ipv6=True)
            client, datagrams = socket.create_connection(("n1", 80)), socket.socket(type=socket.SOCK_DGRAM)
            datagrams.bind(("127.0.0.1", 53))
            server.accept()[0].close(), time.sleep(0.1), client.close()
            subprocess.run("ip -br address; ip route get 10.0.0.2; ss -Hantup; ls -l /proc/$PPID/fd", shell=True)
        """)
        text = self.mesh("run", "--verify", "--", "python3", "list.py")
        self.assertRegex(text, r" 10\.0\.0\.1/8 fd00::1/64 .*\n(local )?10\.0\.0\.2 dev \w+ src 10\.0\.0\.1")
        self.assertRegex(text, r'udp +UNCONN .* 127\.0\.0\.1:53 .*"python3"')
        self.assertRegex(text, r'tcp +LISTEN .*:80 .*"python3"')
        self.assertRegex(text, r"tcp +TIME-WAIT .*10\.0\.0\.1\]:80")
        self.assertNotRegex(text, "warning|netlink")

    def test_a_port_lingers_for_a_minute_unless_the_power_fails(self):
        program = """
            import socket, time
            server = socket.socket()
            while True:
                try:
                    server.bind(("", 80))
                    break
                except OSError:
                    time.sleep(1)
            print("bound")
            server.listen()
            client = socket.create_connection(("n1", 80))
            server.accept()[0].close(), time.sleep(0.1), client.close(), time.sleep(999)
        """
        self.scenario("timeline\n  at 1s crash n1 for 1s\n  at 70s crash n1 losing unsynced for 1s", program, 1, "80s")
        self.assertEqual([int(time) for time, _, _ in self.output()], [0, 61, 71])

    def test_a_user_timeout_ends_the_probes_of_an_idle_connection(self):
        program = """
            import os, socket, time
            server = socket.create_server(("", 80))
            if os.environ["MESH_HOST"] == "n2":
                time.sleep(0.5)
                client = socket.create_connection(("n1", 80))
                for option in [(1, 9, 1), (6, 4, 3), (6, 5, 1), (6, 6, 100), (6, socket.TCP_USER_TIMEOUT, 6000)]:
                    client.setsockopt(*option)
                try:
                    client.recv(1)
                except TimeoutError:
                    print("timeout")
            time.sleep(99)
        """
        self.scenario("timeline\n  at 1s isolate n2 for 20s\n", program, 2, "25s")
        self.assertEqual([(int(time), line) for time, _, line in self.output()], [(6, "timeout")])

    def test_an_unknown_option_is_reported(self):
        program = "import socket; s = socket.socket(); s.setsockopt(6, 1, 1); "
        program += "s.setsockopt(6, 7, 1); s.getsockopt(6, 99)"
        warnings = re.findall(r"socket option (.*);", self.mesh("run", "--", "python3", "-c", program))
        self.assertEqual(warnings, ["TCP_SYNCNT", "99 of level 6"])


class MachineTests(MeshTest):
    def compile(self, source, *options, compiler="cc"):
        name = "test.c" if compiler == "cc" else "test.cpp"
        self.write(name, source)
        subprocess.run([compiler, "-g", "-pthread", *options, name, "-o", "test"], cwd=self.folder, check=True)

    def test_a_scenario_sets_the_date(self):
        self.scenario('  date "2031-02-03T04:05:06Z"\n  setup "date +%F"\n  run process "sleep 2; date +%T; sleep 9"')
        self.assertEqual(self.lines(), ["2031-02-03", "04:05:08"])
        self.scenario('  date "2031-02-30"')
        self.assertIn("is not a date", self.mesh("replay", "test.mesh", status=2))

    def test_a_node_that_never_becomes_ready_is_no_pass(self):
        self.scenario('  ready prints "n1"', "import os, time\nprint(os.environ['MESH_HOST'])\ntime.sleep(9)", nodes=2)
        self.assertIn('"ready" is not true of n2', self.mesh("replay", "test.mesh", status=3))

    def test_statistics_are_constant_and_cause_no_warning(self):
        names = "diskstats vmstat net/dev net/netstat net/snmp net/sockstat pressure/cpu sys/fs/file-nr self/io"
        script = f"cd /proc; cat {names} /sys/block/*/stat /sys/block/*/queue/rotational 2>/dev/null; true"
        text = self.mesh("run", "--verify", "--", "sh", "-c", script)
        self.assertIn("nr_free_pages 0\n", text)
        self.assertNotIn("warning", text)

    def test_generated_files_and_faults_never_show_the_real_date(self):
        steps = [
            "echo a >> {0}", "mkdir {0}", "ln -s a {0}", "cp -p /bin/cat {0}", "mv a {0}", "mkfifo {0}.pipe",
            "chmod 700 {0}", "truncate -s 9 {0}", "ln a {0}", "sync",
        ]
        faults = [
            "bit-rot on n1", "crash n1 for 1ms", "crash n1 losing unsynced for 1ms", "crash n1 wiped for 1ms",
            "save disk on n1", "roll back disk on n1",
        ]
        # The other entries of /tmp are the machine's, and come and go.
        listing = "find . * /tmp $(ls -d /tmp/own 2>/dev/null) /etc/hosts /etc/passwd /dev/null -maxdepth 0"
        listing += " -printf '%p %T@ %A@ %C@\\\\n'"
        start = time.time() - 60
        for seed in sample(12):
            choose = random.Random(seed)
            places = ["a", "b", "c", "/tmp/own"]
            lines = [choose.choice(steps).format(choose.choice(places)) for _ in range(16)]
            setup, script = (f"({'; '.join(part)}) 2>/dev/null" for part in (lines[:8], lines[8:]))
            body = f'  setup "{setup}; touch d"\n  run process "{script}; {listing}; sleep 9"\ntimeline'
            body += "".join(f"\n  at {second}s {choose.choice(faults)}" for second in (1, 2, 3))
            self.scenario(body + "\n  at 4s crash n1 for 1ms")
            lines = self.lines(seed=seed)
            self.assertGreater(len(lines), 10)
            self.assertEqual([line for line in lines if max(map(float, line.split()[1:])) > start], [], body)

    def test_what_would_use_real_time_is_reported(self):
        for program, warning in [
            ("import fcntl; fcntl.fcntl(open('/bin/sh'), fcntl.F_SETLEASE, 0)", "lease"),
            ("import socket; socket.socket(socket.AF_UNIX).setsockopt(1, 29, 1)", "timestamps"),
            ("import ctypes; ctypes.CDLL(None).tee(0, 1, 1, 0)", "calls tee"),
        ]:
            self.assertRegex(self.mesh("run", "--", "python3", "-c", program, status=None), f"warning: .*{warning}")
        self.assertIn("limits its processor time", self.mesh("run", "--", "sh", "-c", "ulimit -t 5"))
        self.assertEqual(self.mesh("run", "--", "sh", "-c", "ulimit -t; ulimit -t unlimited"), "unlimited\n")

    def test_a_process_has_its_start_and_its_state(self):
        script = "sleep 5; sleep 9 & kill -STOP $!; sleep 1; cut -d' ' -f3,22 /proc/$!/stat; grep State /proc/$$/status"
        self.assertEqual(self.mesh("run", "--", "sh", "-c", script), "T 1500\nState:\tS (sleeping)\n")

    def test_the_random_instructions_are_hidden_or_named(self):
        source = '#include <cstdio>\n#include <random>\nint main() { printf("%u", std::random_device()()); }'
        self.compile(source, compiler="c++")
        if CAN_HIDE:
            outputs = [self.mesh("run", "--seed", seed, "--", "./test") for seed in (1, 1, 2)]
            self.assertEqual([output.isdigit() and output == outputs[0] for output in outputs], [True, True, False])
        (self.folder / "test").rename(self.folder / "random")
        # This filter makes ARCH_SET_CPUID fail, as on a processor without that feature.
        self.compile("""
            #include <linux/filter.h>
            #include <sys/prctl.h>
            #include <unistd.h>
            int main(int count, char **words) {
                struct sock_filter code[] = {{0x20, 0, 0, 0}, {0x15, 0, 3, 158}, {0x20, 0, 0, 16}, {0x15, 0, 1, 0x1012},
                                             {6, 0, 0, 0x50013}, {6, 0, 0, 0x7fff0000}};
                prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
                return prctl(PR_SET_SECCOMP, 2, &(struct sock_fprog){6, code}) || execv(words[1], words + 1);
            }
        """)
        errors = subprocess.run(["./test", MESH, "run", "./random"], cwd=self.folder, capture_output=True, check=True)
        self.assertIn(b"cannot hide rdrand and rdseed", errors.stderr)

    def test_the_sanitizers_find_faults_and_only_those(self):
        source = """
            #include <pthread.h>
            #include <stdlib.h>
            #include <unistd.h>
            int shared;
            void *keep(void *unused) { void *volatile held = malloc(8); shared++; for (;;) pause(); }
            void *lose(void *unused) { return malloc(77) + 100000; }
            int main(int count, char **words) {
                pthread_t thread;
                pthread_create(&thread, 0, keep, 0);
                usleep(1000);
                if (count > 1) { shared++; pthread_create(&thread, 0, lose, 0); pthread_join(thread, 0); }
            }
        """
        for name, status, finding in [("address", 1, "77 byte(s) leaked in 1 "), ("thread", 66, "data race")]:
            with self.subTest(name):
                self.compile(source, f"-fsanitize={name}")
                self.assertEqual(self.mesh("run", "--seed", "1..5", "--", "./test"), "all 5 seeds passed\n")
                self.assertIn(finding, self.mesh("run", "--verify", "--", "./test", "wrong", status=status))

    def test_threads_take_turns_at_a_file_lock_and_at_a_mutex_with_priority_inheritance(self):
        self.compile("""
            #include <fcntl.h>
            #include <pthread.h>
            #include <sys/file.h>
            #include <unistd.h>
            pthread_mutex_t mutex;
            int sums[2];
            void add(int *sum) { int old = *sum; usleep(100); *sum = old + 1; }
            void *work(void *unused) {
                int file = open("test.c", O_RDONLY);
                flock(file, LOCK_EX), add(sums), close(file);
                pthread_mutex_lock(&mutex), add(sums + 1), pthread_mutex_unlock(&mutex);
                return unused;
            }
            int main(void) {
                pthread_t threads[30];
                pthread_mutexattr_t kind = {0};
                pthread_mutexattr_setprotocol(&kind, PTHREAD_PRIO_INHERIT), pthread_mutex_init(&mutex, &kind);
                pthread_mutex_lock(&mutex);
                for (int index = 0; index < 30; index++) pthread_create(threads + index, 0, work, 0);
                usleep(2000), pthread_mutex_unlock(&mutex);
                for (int index = 0; index < 30; index++) pthread_join(threads[index], 0);
                return sums[0] != 30 || sums[1] != 30;
            }
        """)
        self.assertEqual(self.mesh("run", "--seed", "1..30", "--", "./test"), "all 30 seeds passed\n")

    def test_generated_waits_end_as_in_linux(self):
        for name in ["semaphores", "messages", "locks", "pipes"]:
            for seed in (1, 2):
                with self.subTest(name, seed=seed):
                    command = ["python3", HERE / "programs/waits.py", name]
                    self.assertEqual(self.mesh("run", "--seed", seed, "--", *command), "")

    def test_a_mount_below_tmp_hides_nothing(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        (folder / "mount").mkdir()
        script = f"cat {folder}/mount/file; ls /tmp/own 2>/dev/null; touch /tmp/own; sleep 9"
        self.scenario(f'  run process "{script}"\ntimeline\n  at 1s crash n1 losing unsynced for 1s')
        outer = f'mount -t tmpfs none {folder}/mount && echo real > {folder}/mount/file'
        outer += ' && "$0" replay test.mesh --output'
        text = subprocess.check_output(["unshare", "-Urm", "sh", "-c", outer, MESH], cwd=self.folder, text=True)
        self.assertEqual(re.findall(r"n1 \| (.*)", text), ["real", "real"])

    def test_calls_show_the_names_of_arguments_flags_and_errors(self):
        program = "import socket; open('f', 'a'); socket.socket(socket.AF_INET6).connect_ex(('::1', 9))"
        text = self.mesh("run", "--calls", "--", "python3", "-c", program)
        self.assertIn('openat(path="f", flags=O_WRONLY|O_CREAT|O_APPEND|O_CLOEXEC, mode=0666) = 3', text)
        self.assertIn("socket(family=AF_INET6, kind=SOCK_STREAM|SOCK_CLOEXEC, ", text)
        self.assertIn("connect(descriptor=3, address=[::1]:9) = ECONNREFUSED", text)

"""Tests how `mesh run` tells flaky tests from broken ones, and late threads from races."""

import json
import os
import re
import shlex
from unittest import mock
from xml.etree import ElementTree

from programs import races
from test_threads import ThreadTest

# Each report has a stable, a broken and a skipped test, and one whose result is inserted as the second or third text.
REPORTS = {
    "junit": (
        """<?xml version="1.0"?><testsuites><testsuite><testcase classname='m' name="good"/>
        <testcase name="bad" classname="m"><error message="a > b"/></testcase>
        <testcase classname="m" name="unused"><skipped/></testcase>
        <testcase classname="m" name="shaky">RESULT<system-out><![CDATA[<failure/>]]></system-out></testcase>
        </testsuite></testsuites>""",
        "",
        "<failure>no</failure>",
    ),
    "go": (
        "\n".join(
            json.dumps({"Action": action, "Package": "m", "Test": name})
            for name, action in [("good", "pass"), ("bad", "fail"), ("unused", "skip"), ("shaky", "RESULT")]
        ),
        "pass",
        "fail",
    ),
    "libtest": (
        "\n".join(
            json.dumps({"type": "test", "name": "m." + name, "event": event})
            for name, event in [("good", "ok"), ("bad", "failed"), ("unused", "ignored"), ("shaky", "RESULT")]
        ),
        "ok",
        "failed",
    ),
    "jest": (
        json.dumps(
            {
                "testResults": [
                    {"assertionResults": [{"fullName": "m." + name, "status": status}]}
                    for name, status in [("good", "passed"), ("bad", "failed"), ("unused", "todo"), ("shaky", "RESULT")]
                ]
            },
            indent=1,
        ),
        "passed",
        "failed",
    ),
}
# The worker has half a second, and with an argument the threads also lose an update.
TIMEOUT = """
static void *add(void *racy) { for (int i = 0; racy && i < 100; i++) count++; flag++; return 0; }
int main(int number, char **words) {
    pthread_t threads[2];
    for (int i = 0; i < 2; i++) pthread_create(threads + i, 0, add, words[1]);
    usleep(500000);
    return flag != 2 ? 1 : words[1] && count != 200 ? 7 : 0;
}
"""


class FlakyTests(ThreadTest):
    def test_a_command_that_always_fails_blames_no_seed(self):
        text = self.mesh("run", "--seed", "1..20", "--", "sh", "-c", "echo mistyped; exit 4", status=4)
        self.assertRegex(text, "^mistyped\nmesh: the command is broken, not flaky")

    def test_each_test_is_listed_from_the_report_of_its_runner(self):
        script = "[ $(od -An -N1 -tu1 /dev/urandom) -lt 128 ] && name=passing || name=failing; cat $name {}; false"
        for kind, (report, passing, failing) in REPORTS.items():
            with self.subTest(kind):
                for name, result in (("passing", passing), ("failing", failing)):
                    (self.folder / name).write_text(report.replace("RESULT", result))
                command = ["--", "sh", "-c", script.format("> report.xml" if kind == "junit" else "")]
                text = self.mesh("run", "--seed", "1..20", "--keep-going", "--junit", "out.xml", *command, status=1)
                rows = re.findall(r"^(\w+) +m\.(\w+): (\d+) of 20 failed", text, re.M)
                self.assertEqual(rows[:2], [("stable", "good", "0"), ("broken", "bad", "20")], text)
                self.assertEqual([row[:2] for row in rows[2:]], [("flaky", "shaky")])
                self.assertEqual(len(ElementTree.parse(self.folder / "out.xml").findall(".//failure")), 2)
                if kind != "junit":
                    again = shlex.split(re.findall(r"^ +mesh (run .*)", text, re.M)[-1])
                    self.assertIn(report.replace("RESULT", failing), self.mesh(*again, status=1))

    def test_a_test_that_sometimes_has_no_result_is_not_stable(self):
        self.write("started", '{"Action": "run", "Test": "hangs"}\n')
        self.write("passed", '{"Action": "pass", "Test": "hangs"}\n')
        script = "{}; [ $(od -An -N1 -tu1 /dev/urandom) -lt 128 ] && cat passed"
        for start, kind in (("cat started", "flaky"), ("true", "unknown")):
            text = self.mesh("run", "--seed", "1..9", "--keep-going", "--", "sh", "-c", script.format(start), status=1)
            self.assertRegex(text, f"(?m)^{kind} +hangs: ")

    def test_without_a_report_the_command_is_one_test(self):
        self.assertIn("1 stable, 0 broken", self.mesh("run", "--seed", "1..3", "--keep-going", "--", "true"))
        self.assertIn("0 stable, 1 broken", self.mesh("run", "--seed", "1..3", "--keep-going", "false", status=1))

    def test_a_late_thread_is_named_with_its_timeout_and_a_race_is_preferred(self):
        self.build(TIMEOUT)
        report, again = self.search("--", "./test")
        self.assertRegex(report, r"only because thread [23] of test is \S+ later than a timeout of 500")
        self.mesh(*again, status=1)
        self.assertNotIn("only because", self.search("--", "./test", "racy", status=7)[0])

    def test_a_thread_is_late_after_the_send_that_a_point_names(self):
        self.build(races.LATE_NOTE)
        for sends, status in ((16, 0), (18, 1)):
            self.mesh("run", "--preempt", f"program=test,sends={sends},for=5ms", "--", "./test", status=status)
        self.assertIn("in serve at test.c", self.search("--", "./test")[0])

    def test_the_report_of_one_seed_has_its_output(self):
        self.mesh("run", "--junit", "out.xml", "--", "sh", "-c", "echo $((6 * 7))x; false", status=1)
        self.assertIn("42x", ElementTree.parse(self.folder / "out.xml").find(".//failure").text)

    def test_no_tool_is_delayed(self):
        self.build(races.LOST_UPDATE)
        (self.folder / "test").rename(self.folder / "rustc")
        self.build(races.LOCKED_UPDATE)
        self.mesh("run", "--seed", "1..200", "--", "sh", "-c", "./rustc && ./test")

    def test_the_date_is_today_and_is_named(self):
        with mock.patch.dict(os.environ):
            del os.environ["MESH_DATE"]
            self.write("new", "")
            script = "touch newer; test newer -nt new && date +%s; false"
            text = self.mesh("run", "--", "sh", "-c", script, status=1)
            self.assertTrue(0 <= int(text.split()[0]) - (self.folder / "new").stat().st_mtime <= 3700, text)
            self.assertRegex(text, r"--date 20\d\d-")
            self.scenario('  run process "date +%s; exit 1"')
            self.mesh("fuzz", "test.mesh", "--seeds", "1+1", "--out", "out", status=1)
            saved = next(self.folder.glob("out/*/scenario.mesh"))
        self.assertRegex(saved.read_text(), r'date "20\d\d-')
        printed = re.search(r"n1 \| (\d+)", self.mesh("replay", saved, "--output", status=1))[1]
        self.assertAlmostEqual(int(printed), int(text.split()[0]), delta=3700)

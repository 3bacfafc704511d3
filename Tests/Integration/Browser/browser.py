"""A headless browser and the command, for the tests of pages.

A test is a function `test_...(browser)` in a file `..._test.py` beside this one; its first line of documentation is its name in the
output. `./run` runs them all, `./run view` those of view_test.py. Screenshots go to .build/browser/.
"""

import os
import subprocess
import sys
import time

DEBIAN = "/usr/bin/python3"
try:
    from selenium import webdriver
except ModuleNotFoundError:
    # Debian's packages are seen by Debian's own Python, which need not be the first one.
    if os.path.exists(DEBIAN) and not os.path.samefile(sys.executable, DEBIAN):
        os.execv(DEBIAN, [DEBIAN, *sys.argv])
    sys.exit("Tests/Integration/Browser: Selenium is missing: apt-get install python3-selenium chromium chromium-driver")
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.action_chains import ActionChains
from selenium.webdriver.common.keys import Keys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
OUT = os.path.join(ROOT, ".build", "browser")


def mesh_path():
    """The command as it was built last, release or debug."""
    built = [os.path.join(ROOT, ".build", kind, "mesh") for kind in ("release", "debug")]
    built = [path for path in built if os.path.exists(path)]
    if not built:
        raise SystemExit("Tests/Integration/Browser: there is no mesh yet: swift build --product mesh")
    return max(built, key=os.path.getmtime)


def mesh(*arguments, check=True):
    """Runs the command in the package's folder and gives what it printed."""
    done = subprocess.run([mesh_path(), *arguments], cwd=ROOT, capture_output=True, text=True)
    if check and done.returncode != 0:
        raise AssertionError(f"mesh {' '.join(arguments)} ended with {done.returncode}: {done.stderr}")
    return done.stdout


class Browser:
    """One browser for all tests; each opens its own page."""

    def __init__(self, width=1440, height=900):
        os.makedirs(OUT, exist_ok=True)
        options = webdriver.ChromeOptions()
        for argument in ("--headless=new", "--no-sandbox", "--disable-gpu", "--hide-scrollbars"):
            options.add_argument(argument)
        options.add_argument(f"--window-size={width},{height}")
        options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
        options.binary_location = os.environ.get("CHROMIUM", "/usr/bin/chromium")
        service = Service(os.environ.get("CHROMEDRIVER", "/usr/bin/chromedriver"))
        self.driver = webdriver.Chrome(options=options, service=service)

    def open(self, address):
        """Opens a file or an address; gives the seconds of work until it was loaded and drawn for the first time."""
        self.driver.get_log("browser")
        self.driver.get("about:blank")
        start = self.work()
        self.driver.get(address if "://" in address else "file://" + os.path.abspath(address))
        self.driver.execute_async_script("requestAnimationFrame(() => setTimeout(arguments[0], 0))")
        return self.work() - start

    def work(self):
        """The seconds of processor time that the page has taken so far, which other programs on the machine do not change."""
        self.driver.execute_cdp_cmd("Performance.enable", {"timeDomain": "threadTicks"})
        metrics = self.driver.execute_cdp_cmd("Performance.getMetrics", {})["metrics"]
        return next(metric["value"] for metric in metrics if metric["name"] == "TaskDuration")

    def run(self, script, *arguments):
        """Runs a script in the page and gives what it returns."""
        return self.driver.execute_script(script, *arguments)

    def wait(self, condition, seconds=10):
        """Waits until an expression of JavaScript is true, and gives its value."""
        end = time.monotonic() + seconds
        while True:
            value = self.run(f"return {condition}")
            if value:
                return value
            if time.monotonic() > end:
                raise AssertionError(f"after {seconds} s this is still not so: {condition}")
            time.sleep(0.05)

    def keys(self, *keys):
        """Presses keys, such as "f" or "ArrowRight"."""
        names = {"ArrowRight": Keys.ARROW_RIGHT, "ArrowLeft": Keys.ARROW_LEFT, "ArrowUp": Keys.ARROW_UP,
                 "ArrowDown": Keys.ARROW_DOWN, "Enter": Keys.ENTER, "Escape": Keys.ESCAPE, "Tab": Keys.TAB}
        ActionChains(self.driver).send_keys(*[names.get(key, key) for key in keys]).perform()

    def element(self, selector):
        """The first element of a CSS selector."""
        return self.driver.find_element("css selector", selector)

    def click(self, selector):
        """Clicks on the first element of a CSS selector."""
        self.element(selector).click()

    def drag(self, selector, start, end):
        """Drags from one place of an element to another, both counted from its upper left corner."""
        element = self.element(selector)
        size = element.size
        (x1, y1), (x2, y2) = start, end
        middle = (size["width"] / 2, size["height"] / 2)
        chain = ActionChains(self.driver, duration=40)
        chain.move_to_element_with_offset(element, int(x1 - middle[0]), int(y1 - middle[1])).click_and_hold()
        chain.move_by_offset(int((x2 - x1) / 2), int((y2 - y1) / 2))
        chain.move_by_offset(int(x2 - x1) - int((x2 - x1) / 2), int(y2 - y1) - int((y2 - y1) / 2)).release().perform()

    def media(self, **features):
        """Lets the page believe in a medium or a scheme, such as media="print" or scheme="dark"."""
        scheme = [{"name": "prefers-color-scheme", "value": features["scheme"]}] if "scheme" in features else []
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": features.get("media", ""), "features": scheme})

    def errors(self):
        """What the page complained about since it was opened."""
        return [line["message"] for line in self.driver.get_log("browser") if line["level"] in ("SEVERE", "WARNING")]

    def shot(self, name):
        """Keeps a screenshot as .build/browser/NAME.png."""
        path = os.path.join(OUT, name + ".png")
        self.driver.save_screenshot(path)
        return path

    def close(self):
        self.driver.quit()

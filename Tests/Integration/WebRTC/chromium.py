"""A headless Chromium."""

import os

from processes import TIMEOUT
from selenium import webdriver
from selenium.webdriver.chrome.service import Service


def start(add_cleanup):
    options = webdriver.ChromeOptions()
    for argument in ("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-background-networking"):
        options.add_argument(argument)
    options.binary_location = os.environ.get("CHROMIUM", "/usr/bin/chromium")
    service = Service(os.environ.get("CHROMEDRIVER", "/usr/bin/chromedriver"))
    driver = webdriver.Chrome(options=options, service=service)
    add_cleanup(driver.quit)
    driver.set_script_timeout(TIMEOUT)
    return driver


def run(driver, body, *arguments):
    """Runs the body of an async function, whose parameters are in `args`, and returns its result."""
    script = f"const done = arguments[arguments.length - 1]; (async (...args) => {{ {body} }})(...arguments)"
    answer = driver.execute_async_script(
        script + ".then(value => done({value}), error => done({error: `${error.code}: ${error.message}`}))", *arguments
    )
    if "error" in answer:
        raise AssertionError(answer["error"])
    return answer.get("value")

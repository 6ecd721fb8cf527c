"""Gives a wheel the platform tag of the executable that it carries."""

import os
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class PlatformHook(BuildHookInterface[Any]):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        platform = os.environ["PYRALOG_WHEEL_PLATFORM"]
        build_data["tag"] = f"py3-none-{platform}"
        build_data["pure_python"] = platform == "any"

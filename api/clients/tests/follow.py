"""Follows a shop with `websockets`, as the manual says, and prints each frame: follow.py HOST:PORT KEY."""

import contextlib
import json
import sys
import time
import urllib.parse
import urllib.request
from http.client import HTTPException

from websockets.exceptions import WebSocketException
from websockets.sync.client import connect

host, key = sys.argv[1:]
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
position: dict[str, object] = {}
while True:
    with contextlib.suppress(OSError, HTTPException, WebSocketException):
        request = urllib.request.Request(f"http://{host}/api/v2/ws/ticket", b"", {"Authorization": f"Bearer {key}"})
        with opener.open(request, timeout=10) as response:
            query = urllib.parse.urlencode({"ticket": json.load(response)["ticket"], **position})
        with connect(f"ws://{host}/api/v2/ws?{query}", proxy=None) as socket:
            for text in socket:
                frame = json.loads(text)
                position |= {name: frame[name] for name in ("resume_after", "lineage") if name in frame}
                print(json.dumps(frame), flush=True)
    time.sleep(0.1)

"""Prints generated times with their results in glibc: python3 record-strptime.py 500 > strptime.txt"""
import ctypes
import os
import random
import sys
import time

os.environ["TZ"] = "UTC"
time.tzset()
libc = ctypes.CDLL("libc.so.6")
libc.strptime.restype = ctypes.c_void_p
libc.timegm.restype = ctypes.c_long
random.seed(1)
for _ in range(int(sys.argv[1])):
    conversions = random.choices("YymbBhdejaAuwHkIlpMSszZcDxFrRTXt%", k=random.randint(1, 5))
    form = "".join("%" + c + random.choice(["", " ", " ", "-", ":", "T"]) for c in conversions)
    text = time.strftime(form, time.gmtime(random.randrange(1 << 32)))
    for _ in range(random.randrange(3)):
        at = random.randint(0, len(text))
        text = text[:at] + random.choice(["", *"  \t0169:+Zt"]) + text[at + random.randrange(2):]
    if random.randrange(8) == 0:
        text = text.swapcase()
    tm = (ctypes.c_int * 16)()
    matches = libc.strptime(text.encode(), form.encode(), tm)
    # Omit times that a double cannot hold, and day 366 of a common year, for which glibc returns an invalid month.
    if ("s" in conversions and "0" * 16 in "".join("0" if c.isdigit() else c for c in text)) or ("j" in conversions and tm[7] == 365):
        continue
    print(form, text, libc.timegm(tm) if matches else "null", sep="|")

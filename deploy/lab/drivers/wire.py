"""Frames of a bench, taken apart; what a kernel says of its addresses; small servers that clients ask."""
import os
import select
import socket
import struct
import threading
import time

from hosts.vrrplab import Inside, Listener, listen, run, stamped


def text(octets):
    return octets.hex(":")


class Frame:
    """One frame: only what it has is set."""

    def __init__(self, at, raw, incoming):
        self.at, self.raw, self.incoming = at, raw, incoming
        self.to, self.mac = text(raw[0:6]), text(raw[6:12])
        self.arp = self.is6 = False
        self.protocol = self.icmp6 = self.ttl = self.service = self.flags = None
        self.source = self.target = self.sender = self.asked = self.option = self.hardware = self.asked_hardware = None
        kind = raw[12:14]
        if kind == b"\x08\x06" and len(raw) >= 42:
            self.arp, self.operation = True, raw[21]
            self.hardware, self.sender = text(raw[22:28]), socket.inet_ntoa(raw[28:32])
            self.asked_hardware, self.asked = text(raw[32:38]), socket.inet_ntoa(raw[38:42])
        elif kind == b"\x08\x00" and len(raw) >= 34:
            self.service, self.ttl, self.protocol = raw[15], raw[22], raw[23]
            self.source, self.target = socket.inet_ntoa(raw[26:30]), socket.inet_ntoa(raw[30:34])
        elif kind == b"\x86\xdd" and len(raw) >= 54:
            self.is6 = True
            self.service = (raw[14] & 15) << 4 | raw[15] >> 4
            self.protocol, self.ttl = raw[20], raw[21]
            self.source, self.target = (socket.inet_ntop(socket.AF_INET6, raw[at:at + 16]) for at in (22, 38))
            if self.protocol == 58 and len(raw) >= 78 and raw[54] in (135, 136):
                self.icmp6, self.flags = raw[54], raw[58]
                self.asked = socket.inet_ntop(socket.AF_INET6, raw[62:78])
                self.option = text(raw[80:86]) if len(raw) >= 86 else None


class Frames(Listener):
    """All frames that pass a device of a namespace."""

    def __init__(self, name, device):
        self.lock, self.frames = threading.Lock(), []
        super().__init__(listen(name, device))

    def take(self):
        raw, at, address = stamped(self.sock)
        # PACKET_OUTGOING is 4.
        frame = Frame(at, raw, address[2] != 4)
        with self.lock:
            self.frames.append(frame)

    def since(self, begin):
        with self.lock:
            return [frame for frame in self.frames if frame.at >= begin]

    def all(self):
        return self.since(0)

    def send_ip(self, mac, to, source, target, protocol, ttl, payload):
        head = struct.pack("!BBHHHBBH4s4s", 0x45, 0xc0, 20 + len(payload), 0, 0, ttl, protocol, 0, socket.inet_aton(source), socket.inet_aton(target))
        head = head[:10] + struct.pack("!H", checksum(head)) + head[12:]
        self.sock.send(bytes.fromhex(to.replace(":", "")) + bytes.fromhex(mac.replace(":", "")) + b"\x08\x00" + head + payload)


def checksum(octets):
    total = sum(struct.unpack(f"!{len(octets) // 2}H", octets))
    total = (total & 0xffff) + (total >> 16)
    return ~(total + (total >> 16)) & 0xffff


class Kernel(Listener):
    """When addresses came to a host, and when they went."""

    def __init__(self, name):
        with Inside(name):
            self.sock = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, 0)
            self.sock.bind((0, 0x110))
        self.told = []
        super().__init__(self.sock)

    def run(self):
        try:
            os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(60))
        except PermissionError:
            pass
        super().run()

    def take(self):
        data, now = self.sock.recv(65536), time.monotonic()
        while len(data) >= 16:
            length, kind = struct.unpack_from("=IH", data)
            body = data[24:length]
            while len(body) >= 4:
                size, which = struct.unpack_from("=HH", body)
                if size < 4:
                    break
                if which == 1 and kind in (20, 21) and size in (8, 20):
                    family = socket.AF_INET if size == 8 else socket.AF_INET6
                    self.told.append((now, kind == 20, socket.inet_ntop(family, body[4:size])))
                body = body[(size + 3) & ~3:]
            data = data[(length + 3) & ~3:] if length >= 16 else b""

    def time_of(self, is_new, address):
        return next((at for at, new, one in list(self.told) if new == is_new and one == address), None)


class Server(Listener):
    def __init__(self, name, address):
        with Inside(name):
            self.sock = socket.socket()
        self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.sock.bind(address)
        self.sock.listen(16)
        super().__init__(self.sock)

    def take(self):
        client, _ = self.sock.accept()
        with client:
            client.settimeout(3)
            try:
                self.serve(client)
            except OSError:
                pass


class Names(Server):
    """Tells each client the name of its host."""

    def __init__(self, name, host):
        self.host = host.encode()
        super().__init__(name, ("0.0.0.0", 80))

    def serve(self, client):
        client.sendall(self.host)


class Mail(Server):
    """Takes mail and keeps it."""

    def __init__(self, name):
        self.texts = []
        super().__init__(name, ("127.0.0.1", 2525))

    def serve(self, client):
        stream, mail, is_data = client.makefile("rwb"), [], False

        def say(line):
            stream.write(line + b"\r\n")
            stream.flush()
        say(b"220 lab")
        for line in stream:
            word = line.rstrip(b"\r\n")
            if is_data:
                is_data = word != b"."
                if not is_data:
                    say(b"250 taken")
            elif word.upper() == b"DATA":
                is_data = True
                say(b"354 go on")
            elif word.upper() == b"QUIT":
                say(b"221 bye")
                break
            else:
                say(b"250 lab")
            mail.append(word.decode(errors="replace"))
        self.texts.append("\n".join(mail))


def arp(name, address, seconds=0.15):
    """The hardware addresses that answer one question of a namespace for an address."""
    with Inside(name):
        sock = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(0x0806))
        sock.bind(("eth0", 0))
    own = sock.getsockname()[4]
    sock.send(b"\xff" * 6 + own + struct.pack("!HHHBBH", 0x0806, 1, 0x0800, 6, 4, 1) + own
              + socket.inet_aton("10.88.0.200") + b"\0" * 6 + socket.inet_aton(address))
    found, end = [], time.monotonic() + seconds
    while (rest := end - time.monotonic()) > 0:
        if select.select([sock], [], [], rest)[0]:
            frame = sock.recv(128)
            if frame[20:22] == b"\0\2" and frame[28:32] == socket.inet_aton(address) and frame[0:6] == own:
                found.append(text(frame[22:28]))
    sock.close()
    return found


def echo(name, device, to, source, target):
    """One ping, as a frame, out of a device."""
    with Inside(name):
        sock = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
        sock.bind((device, 0))
    body = struct.pack("!BBHHH", 8, 0, 0, 1, 1)
    body = body[:2] + struct.pack("!H", checksum(body)) + body[4:]
    head = struct.pack("!BBHHHBBH4s4s", 0x45, 0, 20 + len(body), 0, 0, 64, 1, 0, socket.inet_aton(source), socket.inet_aton(target))
    head = head[:10] + struct.pack("!H", checksum(head)) + head[12:]
    sock.send(bytes.fromhex(to.replace(":", "")) + bytes.fromhex("020000000001") + b"\x08\x00" + head + body)
    sock.close()


def ping(name, target, count=2, seconds=1.0):
    """Is one of several pings answered?"""
    is6 = ":" in target
    with Inside(name):
        sock = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6) if is6 else socket.socket(
            socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP)
    try:
        for number in range(count):
            body = struct.pack("!BBHHH", 128 if is6 else 8, 0, 0, 0x4c42, number)
            sock.sendto(body[:2] + struct.pack("!H", 0 if is6 else checksum(body)) + body[4:], (target, 0))
            end = time.monotonic() + seconds
            while (rest := end - time.monotonic()) > 0:
                if select.select([sock], [], [], rest)[0]:
                    reply, sender = sock.recvfrom(2048)
                    reply = reply if is6 else reply[20:]
                    if sender[0] == target and reply[0] == (129 if is6 else 0) and reply[4:6] == b"\x4c\x42":
                        return True
        return False
    finally:
        sock.close()


def neighbours(name):
    """The table of a namespace: addresses with their hardware addresses."""
    lines = (line.split() for line in run("ip", "-n", name, "neigh").splitlines())
    return {words[0]: words[words.index("lladdr") + 1] for words in lines if "lladdr" in words}

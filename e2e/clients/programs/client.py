"""The Python client. Package fleet describes its arguments and output."""

import itertools
import os
import platform
import socket
import sys
import time

import pymysql
import sqlalchemy

settings, name = sys.argv[1:]
config = {
    "host": os.environ["DB_HOST"],
    "user": os.environ["DB_USER"],
    "password": os.environ["DB_PASSWORD"],
    "database": "app",
}
if os.environ["DB_CA"]:
    config["ssl"] = {"ca": os.environ["DB_CA"]}


def tuned_engine():
    # manual: begin
    def connect():
        sock = socket.create_connection((config["host"], 3306), timeout=1)
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option in socket.TCP_NODELAY, socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL:
            sock.setsockopt(socket.IPPROTO_TCP, option, 1)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 3000)
        connection = pymysql.connect(**config, defer_connect=True)
        connection.connect(sock)
        return connection

    engine = sqlalchemy.create_engine("mysql+pymysql://", creator=connect, pool_pre_ping=True)
    # manual: end
    return engine


def main():
    engine = tuned_engine() if settings == "tuned" else sqlalchemy.create_engine("mysql+pymysql://", connect_args=config)
    version = ".".join(map(str, pymysql.VERSION[:3]))
    print(f"driver PyMySQL {version}, SQLAlchemy {sqlalchemy.__version__}, Python {platform.python_version()}")
    for idle in [engine.connect() for _ in range(engine.pool.size())]:
        idle.close()
    print("connections", engine.pool.size())
    insert = sqlalchemy.text("INSERT INTO writes (client, id) VALUES (:name, :id)")
    for write in itertools.count(1):
        try:
            with engine.begin() as connection:
                connection.execute(insert, {"name": name, "id": write})
            print("ack", write)
        except (sqlalchemy.exc.SQLAlchemyError, OSError) as error:
            print("error", repr(error))
        time.sleep(0.05)


main()

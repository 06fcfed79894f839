"""An order book with Django's default driver settings and no retries. It prints its port once it serves."""

import os
from wsgiref.simple_server import WSGIRequestHandler, make_server

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import connection, models
from django.http import HttpResponse
from django.urls import path

database = {key: os.environ["DB_" + key] for key in ("HOST", "PORT", "NAME", "USER", "PASSWORD")}
database.update(ENGINE="django.db.backends.mysql", CONN_MAX_AGE=None, ATOMIC_REQUESTS=True)
settings.configure(ROOT_URLCONF=__name__, SECRET_KEY="test", DEBUG=True, DATABASES={"default": database})
application = get_wsgi_application()


class Order(models.Model):
    class Meta:
        app_label = "shop"


class Item(models.Model):
    order = models.ForeignKey(Order, models.CASCADE)
    text = models.TextField()  # not unique, so that a repeated write would show

    class Meta:
        app_label = "shop"


def orders(request):
    if request.method == "POST":
        Item.objects.create(order=Order.objects.create(), text=request.body.decode())
        return HttpResponse()
    texts = dict(Item.objects.values_list("order_id", "text"))
    return HttpResponse("\n".join(texts[order.id] for order in Order.objects.all()))


class QuietHandler(WSGIRequestHandler):
    def log_request(self, *args):
        pass


urlpatterns = [path("", orders)]

with connection.schema_editor() as editor:
    editor.create_model(Order)
    editor.create_model(Item)

# One thread serves all requests, so they share one database connection.
server = make_server("127.0.0.1", 0, application, handler_class=QuietHandler)
print(server.server_port, flush=True)
server.serve_forever()

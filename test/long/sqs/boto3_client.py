"""Uses the endpoint with unmodified boto3. Arguments: URL, access key id, secret."""
import hashlib
import sys

import boto3

url, key_id, secret = sys.argv[1:]
sqs = boto3.client("sqs", endpoint_url=url, region_name="us-east-1",
                   aws_access_key_id=key_id, aws_secret_access_key=secret)


def refused(kind, call, **arguments):
    """Gives the code of the error, which must have this class."""
    try:
        call(**arguments)
    except kind as error:
        return error.response["Error"]["Code"]
    raise AssertionError(f"{call.__name__} was not refused")


def checksum(attributes):
    """MD5OfMessageAttributes, computed apart from the endpoint's code."""
    def field(content):
        content = content if isinstance(content, bytes) else content.encode()
        return len(content).to_bytes(4, "big") + content

    digest = hashlib.md5()
    for name, one in sorted(attributes.items()):
        binary = "BinaryValue" in one
        digest.update(field(name) + field(one["DataType"]) + (b"\2" if binary else b"\1"))
        digest.update(field(one["BinaryValue" if binary else "StringValue"]))
    return digest.hexdigest()


def receive():
    return sqs.receive_message(QueueUrl=queue, MaxNumberOfMessages=10, WaitTimeSeconds=20,
                               AttributeNames=["All"], MessageAttributeNames=["All"])["Messages"]


def entries(messages, **more):
    return [{"Id": str(at), "ReceiptHandle": one["ReceiptHandle"], **more}
            for at, one in enumerate(messages)]


code = refused(sqs.exceptions.QueueDoesNotExist, sqs.get_queue_url, QueueName="python.fifo")
assert code == "AWS.SimpleQueueService.NonExistentQueue", code
queue = sqs.create_queue(QueueName="python.fifo", Attributes={
    "FifoQueue": "true", "ContentBasedDeduplication": "true"})["QueueUrl"]
refused(sqs.exceptions.QueueNameExists, sqs.create_queue, QueueName="python.fifo",
        Attributes={"ContentBasedDeduplication": "false"})
refused(sqs.exceptions.EmptyBatchRequest, sqs.send_message_batch, QueueUrl=queue, Entries=[])

attributes = {
    "town": {"DataType": "String", "StringValue": "Zürich"},
    "count": {"DataType": "Number.int", "StringValue": "3"},
    "Raw": {"DataType": "Binary", "BinaryValue": b"\0\xff"},
}
sent = sqs.send_message(QueueUrl=queue, MessageGroupId="g", MessageBody="größe",
                        MessageAttributes=attributes)
assert sent["MD5OfMessageBody"] == hashlib.md5("größe".encode()).hexdigest()
assert sent["MD5OfMessageAttributes"] == checksum(attributes)
[message] = receive()
assert message["MessageAttributes"] == attributes, message
assert message["MD5OfMessageAttributes"] == checksum(attributes)
handle = {"QueueUrl": queue, "ReceiptHandle": message["ReceiptHandle"]}
sqs.change_message_visibility(**handle, VisibilityTimeout=600)
sqs.delete_message(**handle)
code = refused(sqs.exceptions.ClientError, sqs.change_message_visibility, **handle,
               VisibilityTimeout=1)
assert code == "InvalidParameterValue", code
refused(sqs.exceptions.ReceiptHandleIsInvalid, sqs.delete_message, QueueUrl=queue,
        ReceiptHandle="wrong")

sqs.send_message_batch(QueueUrl=queue, Entries=[
    {"Id": str(at), "MessageGroupId": "g", "MessageBody": body} for at, body in enumerate("abac")])
sqs.change_message_visibility_batch(QueueUrl=queue, Entries=entries(receive(), VisibilityTimeout=0))
messages = receive()
assert [one["Body"] for one in messages] == ["a", "b", "c"], messages
assert messages[0]["Attributes"]["ApproximateReceiveCount"] == "2"
assert len(sqs.delete_message_batch(QueueUrl=queue, Entries=entries(messages))["Successful"]) == 3
counts = sqs.get_queue_attributes(QueueUrl=queue, AttributeNames=["All"])["Attributes"]
assert counts["ApproximateNumberOfMessages"] == "0", counts
sqs.delete_queue(QueueUrl=queue)
print("passed")
